/** The texts about disks and outages, in both languages. */

export const faultsEn = {
  disks: {
    title: 'Data disks',
    full: (reason: string) => `is full: ${reason}`,
    failed: (reason: string) => `has failed: ${reason}`,
    stalled: (reason: string) => `has stalled: ${reason}`,
    free: (free: string, total: string) => `${free} of ${total} free`,
    sync: (ms: number) => `sync ${ms} ms`,
    errors: (count: number) => `${count} ${count === 1 ? 'error' : 'errors'}`,
  },
  space: {
    question: 'What takes the disk space?',
    title: 'Space by purpose',
    folder: 'Folder',
    purpose: 'Purpose',
    size: 'Size',
    freedBy: 'Freed by',
    note: 'Note',
    empty: 'No dnode has reported its disks yet.',
  },
  outage: {
    headline: 'The cluster’s state is unknown',
    ownView: 'What this dnode sees now',
    reachable: (dnode: string) => `${dnode} is connected.`,
    unreachable: (dnode: string) => `${dnode} cannot be reached.`,
    lastKnown: (time: string) => `Out of date: the state at ${time}`,
  },
};

export const faultsZh: typeof faultsEn = {
  disks: {
    title: '数据盘',
    full: (reason) => `已满：${reason}`,
    failed: (reason) => `故障：${reason}`,
    stalled: (reason) => `无响应：${reason}`,
    free: (free, total) => `可用 ${free}，共 ${total}`,
    sync: (ms) => `落盘 ${ms} ms`,
    errors: (count) => `${count} 次错误`,
  },
  space: {
    question: '磁盘空间被什么占用？',
    title: '按用途统计的空间',
    folder: '目录',
    purpose: '用途',
    size: '大小',
    freedBy: '释放方式',
    note: '备注',
    empty: '尚无 dnode 报告其磁盘。',
  },
  outage: {
    headline: '集群状态未知',
    ownView: '此 dnode 当前所见',
    reachable: (dnode) => `${dnode} 已连接。`,
    unreachable: (dnode) => `${dnode} 无法连接。`,
    lastKnown: (time) => `已过期：${time} 的状态`,
  },
};
