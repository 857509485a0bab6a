import WeirHost
import WeirTables

/// Why a script could not be read.
package enum ScriptReadError: Error, Equatable, CustomStringConvertible {
  case refused(HostError)
  /// Such as an image.
  case notText(message: String)

  package var description: String {
    switch self {
    case .refused(let error): "\(error)"
    case .notText(let message): message
    }
  }
}

/// Reads scripts, wherever they come from.
struct ScriptReader {
  let disk: any Disk
  let input: StandardInput

  func read(_ source: ScriptSource) throws(ScriptReadError) -> SourceUnit {
    SourceUnit(text: try ScriptReader.text(try bytes(of: source), name: source.name), name: source.name)
  }

  static func text(_ bytes: [UInt8], name: String) throws(ScriptReadError) -> String {
    do { return try DecodedText.string(bytes, path: name) } catch {
      throw .notText(message: (error as? KernelError)?.text ?? "\(error)")
    }
  }

  private func bytes(of source: ScriptSource) throws(ScriptReadError) -> [UInt8] {
    do throws(HostError) {
      switch source {
      case .text(let text): return Array(text.utf8)
      case .file(let path): return try disk.contents(of: path)
      case .standardInput: return try input.all()
      }
    } catch {
      throw .refused(error)
    }
  }
}
