import WeirHost
import WeirRuntime
import WeirTables

extension CommandLineTool {
  /// Starts the cluster that `--cluster` names.
  /// - Returns: the exit status when the cluster cannot start; nil when the run goes on.
  func startCluster(on engine: any Engine) -> ExitCode? {
    guard let path = settings.clusterPath else { return nil }
    do {
      let configuration = try configuration(at: path)
      do { try engine.startCluster(configuration, seed: settings.simulationSeed ?? 1) } catch let error as KernelError {
        throw KernelError(error.kind, "\(path): \(error.text)", cause: error.cause)
      }
      return nil
    } catch let error as KernelError {
      streams.report("weir: \(error.text)")
      return error.kind == .io ? .inputOutput : .usage
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }
}
