/** The superuser that every new cluster has, as in TDengine. */
export const ROOT_USER = 'root';
/** The well-known initial password of `ROOT_USER`. */
export const DEFAULT_PASSWORD = 'taosdata';
