export type { Cluster, ClusterOptions } from './cluster.ts'
export { startCluster } from './cluster.ts'
export type { ClusterControl, ProcessAction } from './control.ts'
export { connectCluster, isShopRunning, withRestartLock } from './control-client.ts'
export { isCrashLooping } from './crash-loop.ts'
export {
  assertStorageMatches,
  detectReplicaCount,
  getOrCreateAdminToken,
  listProcessDirectories,
  listReplicaDirectories,
  nodeFilePath,
  prepareDataDirectory,
  readStoredReplicaCount,
  replicaLogPath,
  resolveOrderAccess,
  rotateAdminToken,
  seedProductsPath,
} from './data-directory.ts'
export { ClusterError, type ClusterErrorReason } from './errors.ts'
export {
  areUnitsStopped,
  describeService,
  explainStoppedShop,
  findInstallation,
  findUnits,
  hasShopData,
  unitsInstallation,
} from './installation.ts'
export { fetchKeptFormat } from './kept-format.ts'
export type { ProcessState, SupervisorNotice } from './managed-process.ts'
export { maxLogFileBytes } from './process-output.ts'
export { bazaarCommand, formatMoveAsideCommand, formatShopCommand } from './shell.ts'
export { readProcStat } from './startup-timeout.ts'
export { fetchLogFormat, type ProcessStatus, type SupervisorStatus, sendProcessRequest } from './status.ts'
export { readUnitProperty, runSystemctl } from './systemctl.ts'
export {
  buildTopology,
  type ClusterSettings,
  defaultClusterSettings,
  getServiceName,
  type ProcessSpec,
} from './topology.ts'
export {
  type DeployedUnits,
  frontendSocketUnit,
  readDeployedUnits,
  readIfPermitted,
  readServiceUnit,
  readUnitVariable,
  serviceUnitPath,
  unitDirectory,
} from './unit-files.ts'
export {
  escapeUnitSpecifiers,
  escapeUnitVariables,
  formatEnvironmentLine,
  quoteUnitValue,
  quoteUnitValueIfNeeded,
  unescapeUnitValue,
} from './unit-quoting.ts'
export { getRecoveryAdvice } from './wait-until-ready.ts'
