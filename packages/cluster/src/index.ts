export type { Cluster, ClusterOptions } from './cluster.ts'
export { startCluster } from './cluster.ts'
export type { Action, Control } from './control.ts'
export { connectCluster, inTurn } from './control-client.ts'
export {
  adminTokenOf,
  checkStorage,
  keptOrders,
  logFileOf,
  machineFile,
  notedReplicasOf,
  prepareDataFolder,
  renewAdminToken,
  replicaFolders,
  replicasOf,
} from './data-folder.ts'
export { ClusterError, type ClusterReason } from './errors.ts'
export type { Notice, ProcessState } from './managed-process.ts'
export { bazaar, commandFor, shellWord } from './shell.ts'
export { statOf } from './start-patience.ts'
export { logFormatOf, type ProcessStatus, type SupervisorStatus } from './status.ts'
export { type ClusterSettings, defaultSettings, namesOf, type ProcessSpec, serviceOf, topology } from './topology.ts'
