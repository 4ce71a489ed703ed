/** What an operator can do for a cluster with this many mnodes, if none of them leads. */
export function mnodeRemedy(mnodes: number): string {
  if (mnodes <= 1)
    return 'start or reconnect the dnode with the only mnode; failover needs a second mnode (numOfMnodes), and an arbitrator or taosd --take-over';
  if (mnodes === 2)
    return 'two mnodes fail over only with an arbitrator: start or reconnect the other, or, if it is lost for good, run taosd --take-over on the one that is left';
  return 'start or reconnect a majority of the mnodes, or, if they are lost for good, run taosd --take-over on one that is left';
}
