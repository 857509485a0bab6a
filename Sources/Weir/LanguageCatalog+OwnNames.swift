extension LanguageCatalog {
  /// The functions and aliases that DolphinDB does not document. `.help` and `docs/reference.md` mark them.
  package static let ownNames = Set(
    """
    addRaftMember advanceSimTime checkSimInvariants checkpointStreamingRaft clogNode closeHaSession crashDataNode
    getClusterLiveDataNodes
    createSimCluster cutLink dropMessages dropSimCluster getRaftLog getRaftStatus getSimHash getSimNodes getSimTime
    getSimTrace haAppend healNetwork holdMessages openHaSession partitionNetwork pauseDataNode plotSimTrace
    promoteRaftLearner raftReadBarrier rebuildDataNode releaseMessages removeRaftMember restoreLink resumeDataNode
    runOnNode
    runScriptOnNode runSimUntil setDiskFault setLinkFault setNodeClock startNemesis stepSim stopNemesis submitOnNode
    transferStreamingLeader unclogNode useSimCluster

    backupHome generateTextFromTable getRequiredAPIVersion isNodeInitialized
    getDataNodeConfig getStreamTableTimestamp uploadModule

    flushStreaming lateRows seriesTable setStreamingMode streamNotices verifyStream

    createWideTable deleteRow dropWideTable getWideTableChangelog loadWideTable putRow runDataxJob setChangelogHours
    updateRow

    hape searchSql createSearchTable existsSearchTable loadSearchTable wideRows

    getStreamTopology

    cumimax cumimin explainAccess getMvccStat isDict isMatrix isPair isSet isTuple saveChart scriptDirectory
    """.split(whereSeparator: \.isWhitespace).map(String.init))
}
