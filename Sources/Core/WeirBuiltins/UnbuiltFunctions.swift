import WeirRuntime

// Documented functions that Weir does not have yet. Remove a name from this list when its function is built.
extension StandardCatalog {
  package static let unbuilt = UnbuiltNames(
    [
      UnbuiltNames.Group(
        advice: "copy the file of the module into a folder `modules`, or name its folder with `--module-dir`",
        names: """
          encryptModule installModule listRemoteModules
          """),
      UnbuiltNames.Group(
        advice: "\(UnbuiltFunction.noPlugIns); `help(loadPlugin)` lists the built-in ones",
        names: """
          createExternalTable listPluginsByCluster listRemotePlugins
          """),
      UnbuiltNames.Group(
        advice: "users have rights (`grant`), and nothing else is kept of them",
        names: """
          addIPBlackList addIPWhiteList authenticateByTicket
          enableTDEKey generateUserTicket getAclAuditLog getAclAuditlog getAuditLog
          getAuthenticatedUserTicket getClusterTDEKeys getCurrentTDEKeyVersion
          getGroupAccessByCluster getGroupListOfAllClusters
          getIPBlackList getIPConnectionLimit getIPWhiteList getOauthClientSecret
          getTableAccessByCluster getUserAccessByCluster getUserHardwareUsage
          getUserListOfAllClusters getUserPasswordStatus
          getUserTableAccessRecords oauthLogin removeIPBlackList removeIPWhiteList
          rotateTDEKey scramClientFinal scramClientFirst setIPConnectionLimit setSystem
          setTableSensitiveColumn
          """),
      UnbuiltNames.Group(
        advice: "a database on disk needs no care of this kind",
        names: """
          cancelPKEYCompactionTask clearAllIOTDBLatestKeyCache clearAllIOTDBStaticTableCache disableQueryMonitor
          disableTSDBAsyncSorting enableQueryMonitor enableTSDBAsyncSorting flushIotCache
          getCachedSymbolBaseMemSize getLevelFileData
          getLocalIOTDBStaticTable getOLAPCachedSymbolBaseMemSize
          getPKEYMetaData
          getTSDBCachedSymbolBaseMemSize getTSDBDataStat
          getTSDBMetaData getTSDBSortKeyEntry getTSDBTableIndexCacheStatus setAtomicLevel
          setCacheEngineMemSize setMaxTransactionSize
          """),
      UnbuiltNames.Group(
        advice: "there are other stream engines, such as `createReactiveStateEngine` and `createTimeSeriesEngine`",
        names: """
          appendForPrediction
          changelogStreamTable
          createCryptoOrderBookEngine createDeviceEngine
          createGPLearnEngine
          createOrderBookSnapshotEngine
          createOrderReconstituteEngine createSSEOrderReconstructionEngine
          createYieldCurveEngine
          forceTriggerOrderBookSnapshot
          genOutputColumnsForOBSnapshotEngine
          getStreamingSQLSubscriptionInfo
          getStreamTableChangelog
          stateMavg
          updateOrderBookEngineParams
          """),
      UnbuiltNames.Group(
        advice: "a stream graph runs on one node with its owner's rights; see `getStreamGraphInfo`",
        names: "getOrcaDataLineage getOrcaStateMachineEventTaskStatus updateStreamGraphUserTickets"),
      UnbuiltNames.Group(
        advice: "use `keyedTable`, `indexedTable`, `mvccTable` or `createPartitionedTable`",
        names: """
          createDistributedInMemoryTable createIMOLTPTable createIPCInMemoryTable dropDistributedInMemoryTable
          dropIPCInMemoryTable initIMOLTPCheckpointEncryption loadDistributedInMemoryTable loadIPCInMemoryTable
          imtForceGCRedolog imtUpdateChunkVersionOnDataNode triggerCheckpointForIMOLTP
          """),
      UnbuiltNames.Group(
        advice: "`select [HINT_EXPLAIN] …` tells how long the parts of a query take",
        names: """
          getTraces setTraceMode viewTraceInfo
          """),
      UnbuiltNames.Group(
        advice: "the system's own tools show it, such as `top` and `iostat`",
        names: """
          getDiskIOStat
          """),
      UnbuiltNames.Group(
        advice: "Ctrl-C stops a statement, `getRecentJobs` lists jobs and `cancelJob` stops them",
        names: """
          closeSessions
          """),
      UnbuiltNames.Group(
        advice: "use `submitJobEx`",
        names: """
          submitJobEx2
          """),
      UnbuiltNames.Group(
        advice: "scripts cannot define MCP tools or prompts; `weir mcp` serves a fixed set of tools",
        names: """
          addMCPPrompt addMCPTool callMCPTool dropMCPPrompt dropMCPTool getMCPPrompt listMCPPrompts listMCPTools
          publishMCPPrompts publishMCPTools updateMCPPrompt updateMCPTool withdrawMCPPrompts withdrawMCPTools
          """),
      UnbuiltNames.Group(
        advice: "this process is no cluster",
        names: """
          addCacheRulesForComputeGroup addNode addVolumes cancelRebalanceTask cancelRecoveryTask clearComputeNodeCache
          clearComputeNodeDiskCache copyReplicas deleteChunkMetaOnMasterById deleteReplicas disableActivePartition
          enableActivePartition enableTransferCompressionToComputeNode flushComputeNodeMemCache
          getAllClusters getCatalogsByCluster getCacheRulesForComputeGroup getChunkPath
          getClusterStatus getComputeGroupChunksStatus getComputeNodeCacheDetails
          getComputeNodeCacheStat getComputeNodeCacheWarmupJobStatus getComputeNodeCachingDelay getConnections
          getControllerElectionTick getDatabasesByCluster
          getDfsRebalanceConcurrency getDfsRecoveryConcurrency getMasterReplicationStatus getPrefetchComputeNodeData
          getRaftElectionTick getRecentSlaveReplicationInfo
          getSchemasByCluster getSlaveReplicationExecutionStatus getSlaveReplicationQueueStatus
          getSlaveReplicationStatus getTablesByCluster getTableSchemaByCluster getTablesOfAllClusters
          isTransferCompressionToComputeNodeEnabled
          moveChunksAcrossVolume moveHotDataToColdVolume moveReplicas rebalanceChunksAmongDataNodes
          rebalanceChunksWithinDataNode removeCacheRulesForComputeGroup removeNode resetDBDirMeta
          resetDfsRebalanceConcurrency resetDfsRecoveryConcurrency restoreDislocatedTablet
          resumeRecovery saveDualPartition setChunkLastUpdateTime setComputeNodeCachingDelay
          setDatabaseClusterReplicationExecutionSet setDatabaseForClusterReplication
          setDfsChunkNodeHeartBeatTimeoutTick setPrefetchComputeNodeData setRaftElectionTick
          setTimeoutTick skipClusterReplicationTask startClusterReplication stopClusterReplication
          suspendRecovery triggerNodeReport warmupComputeNodeCache
          """),
      UnbuiltNames.Group(
        advice: "limits are those of the operating system",
        names: """
          backupSettings disableDynamicScriptOptimization disableResourceTracking dumpHeapSample
          enableDynamicScriptOptimization enableResourceTracking generateMachineFingerprint
          getMachineFingerprint
          getRawScriptLog getSupportBundle restoreSettings
          startHeapSample stopHeapSample updateLicense
          """),
      UnbuiltNames.Group(
        names: """
          addGpFunction amortizingFixedRateBondDirtyPrice appendMktData
          bondFuturesPricer bondInstrumentCalculator bondPricer
          bondYieldCurveBuilder callableFixedRateBondDirtyPrice cds cleanOutdateLogFiles
          cmFutAmericanOptionPricer cmFutEuropeanOptionPricer cmFutVolatilitySurfaceBuilder
          constantDesc convertibleFixedRateBondDirtyPrice createMktDataEngine
          createPricingEngine curvePredict eqAmericanOptionPricer eqDividendCurveBuilder
          eqEuropeanOptionPricer eqProxyVolatilitySurfaceBuilder eqVolatilitySurfaceBuilder extractInstrument
          extractMktData floatingRateBondDirtyPrice
          fxEuropeanOptionPricer fxForwardPricer fxSwapPricer fxVolatilitySurfaceBuilder
          getDatanodeRestartInterval getDFSDatabasesByOwner
          getInstrumentCalendar getInstrumentCoupon getInstrumentCreditRating
          getInstrumentCurrency getInstrumentCurrencyPair getInstrumentDayCountConvention getInstrumentDelivery
          getInstrumentDirection getInstrumentExpiry getInstrumentFarDelivery getInstrumentFarExpiry
          getInstrumentFarStrike getInstrumentField getInstrumentFixedDayCountConvention getInstrumentFixedRate
          getInstrumentFloatingDayCountConvention getInstrumentFrequency getInstrumentIborIndex
          getInstrumentInstrumentId getInstrumentIssuePrice getInstrumentKeys getInstrumentMaturity
          getInstrumentNearDelivery getInstrumentNearExpiry getInstrumentNearStrike getInstrumentNominal
          getInstrumentNominalCouponRate getInstrumentNotional getInstrumentNotionalAmount
          getInstrumentNotionalCurrency getInstrumentPayoffType getInstrumentPayReceive getInstrumentRate
          getInstrumentSettlement getInstrumentSpread getInstrumentStart getInstrumentStrike getInstrumentSubType
          getInstrumentUnderlying getMktData gpFit
          gpPredict instrumentPricer irCrossCurrencyCurveBuilder irDepositPricer irFixedFloatingSwapPricer irs
          irSingleCurrencyCurveBuilder loadColumn loadVocab matchAll
          matchAny matchFuzzy matchPhrase matchPhraseInfix matchPhrasePrefix matchPhraseSuffix matchPrefix
          matchPrefixSuffix matchSpan matchSuffix matchUnorderedSpan optionVolPredict parseInstrument
          parseMktData portfolioPricer
          refCount runExternalQuery setDatanodeRestartInterval setGpFitnessFunc
          tokenizeBert unloadVocab
          """),
    ],
    plugIns: """
      amdHistory amdQuote Arrow ASTTrader aws CSM ctp ctpMini DataFeed efh EncoderDecoder fileLog filterPicker gp
      gurobi hbase hdf5 hdfs input insight kdb LDAP lgbm LibTorch mat MatchingEngine MDL mongodb mseed nsq opc opcua
      orc OrderManagementEngine pulsar py QuantLib QuickFix rabbitmq redis RocketMQ rtseis SchemalessWriter SevenZip
      SimulatedExchangeEngine SSEQuotationFile streamFrame svm TCPSocket tf UniqueID WebSocket WindTDF xgboost XTP
      zip zlib zmq
      """)
}
