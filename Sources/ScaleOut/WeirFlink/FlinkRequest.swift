/// The arguments of `weir flink`.
package struct FlinkRequest {
  package enum Mode { case run, plan, verify }

  package var inputs: [(table: String, path: String)] = []
  package var output = "flink-output"
  package var mode = Mode.run
  /// The REST interface of a job manager; nil for a cluster within one JVM.
  package var cluster: (host: String, port: Int)?
  package var flinkHome: String?

  package init() {}
}
