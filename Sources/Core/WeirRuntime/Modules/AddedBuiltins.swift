/// The built-in functions that have come since the first function views, with the format of the release that added
/// them. A view of an earlier format keeps such a name, so every new built-in without a module belongs here.
enum AddedBuiltins {
  private static let lists: [(format: UInt8, names: String)] = [
    (6, "flushPKEYCache rebuildDataNode triggerPKEYCompaction updatePKEYDeleteBitmap"),
    (
      7,
      """
      errorTrace getActiveMaster getAllChunks getAllDBGranularity getCacheEngineStat getClusterChunksStatus
      getClusterVolumeUsage getCompletedQueries getDFSTables getDatabaseClusterReplicationStatus getExecDir
      getLevelFileIndexCacheStatus getLicenseExpiration getLoadedPlugins getMemLimitOfAllTempResults
      getMemLimitOfQueryResult getMemLimitOfTaskGroupResult getOLAPCacheEngineStat getPKEYCompactionTaskStatus
      getQueryStatus getRecoveryTaskStatus getSystemCpuUsage getSystemLoadAvg getUnresolvedTxn isChunkNodeInit
      isControllerInitialized isDataNodeInitialized isDecimal shell
      """
    ),
    (
      8,
      """
      appendOrcaStreamTable createOrcaHaKeyedStreamTable createOrcaHaStreamTable createOrcaKeyedStreamTable
      createOrcaLatestKeyedStreamTable createOrcaStreamTable createStreamGraph dropOrcaStreamTable dropStreamGraph
      getOrcaCheckpointConfig getOrcaCheckpointJobInfo getOrcaCheckpointSubjobInfo getOrcaStreamEngineMeta
      getOrcaStreamTableMeta getOrcaStreamTaskSubscriptionMeta getStreamGraph getStreamGraphInfo getStreamGraphMeta
      getUdfEngineVariable orcaObj purgeStreamGraphRecords resubmitStreamGraph resumeTimerEngine
      setOrcaCheckpointConfig startStreamGraph stopStreamGraph stopTimerEngine useOrcaStreamEngine useOrcaStreamTable
      warmupOrcaStreamEngine addAccessControl
      """
    ),
    (9, "resendOrcaFailedRows takeOrcaCheckpoint getBackupStatus"),
  ]

  static let formats: [String: UInt8] = {
    var formats: [String: UInt8] = [:]
    for (format, names) in lists {
      for name in names.utf8.split(whereSeparator: { $0 <= UInt8(ascii: " ") }) {
        formats[String(decoding: name, as: UTF8.self)] = format
      }
    }
    return formats
  }()
}
