extension LanguageCatalog {
  /// The functions and aliases that DolphinDB does not document. `.help` and `docs/reference.md` mark them.
  package static let ownNames = Set(
    """
    addRaftMember advanceSimTime checkSimInvariants checkpointStreamingRaft clogNode closeHaSession crashDataNode
    createSimCluster cutLink dropMessages dropSimCluster getRaftLog getRaftStatus getSimHash getSimNodes getSimTime
    getSimTrace haAppend healNetwork holdMessages openHaSession partitionNetwork pauseDataNode plotSimTrace
    promoteRaftLearner raftReadBarrier rebuildDataNode releaseMessages removeRaftMember restoreLink resumeDataNode
    runOnNode
    runScriptOnNode runSimUntil setDiskFault setLinkFault setNodeClock startNemesis stepSim stopNemesis submitOnNode
    transferStreamingLeader unclogNode useSimCluster

    backupHome

    flushStreaming lateRows seriesTable setStreamingMode streamNotices verifyStream

    createWideTable deleteRow dropWideTable getWideTableChangelog loadWideTable putRow runDataxJob setChangelogHours
    updateRow

    hape searchSql createSearchTable existsSearchTable loadSearchTable wideRows

    getStreamTopology kafka::getBadMessages mqtt::getBadMessages kafka::resendBadMessages mqtt::resendBadMessages

    cumimax cumimin explainAccess getMvccStat isDict isMatrix isPair isScalar isSet isTable isTuple isVector
    errorTrace saveChart scriptDirectory
    """.split(whereSeparator: \.isWhitespace).map(String.init))

  /// The functions that DolphinDB's clients, models or tutorials name, and its reference does not list.
  static let undocumentedNames = Set(
    """
    adaBoostClassifierPredict adaBoostRegressorPredict coordinateDescentPredict cubicHermiteSplinePredict
    gaussianNBPredict glmPredict kernelRidgePredict kmeansPredict knnPredict kroghInterpolateFitPredict
    linearInterpolatePredict logisticRegressionPredict multinomialNBPredict randomForestClassifierPredict
    randomForestRegressorPredict ridgePredict

    category datetimeAdd dropDB exit explain help inv invalidateLevelIndexCache isInstanceOf makeObjCall
    makeUnifiedObjCall median objCall setAttr shift stopPublishTable unifiedObjCall

    generateTextFromTable getClusterLiveDataNodes getDataNodeConfig getDFSTables getRequiredAPIVersion
    getStreamTableTimestamp isDecimal isNodeInitialized orcaObj uploadModule
    """.split(whereSeparator: \.isWhitespace).map(String.init))
}
