import Synchronization
import WeirHost
import WeirRuntime

/// `weir test --coverage`: how often the lines and functions of each file have run.
struct CoverageReport {
  private struct File {
    /// The hits of the statement that ran most often in each line.
    var lines: [Int: Int] = [:]
    var functions: [String: (line: Int, calls: Int)] = [:]

    var missedLines: [Int] { lines.filter { $0.value == 0 }.keys.sorted() }
  }

  /// By canonical path, in alphabetical order.
  private let files: [(path: String, file: File)]
  private let directory: String

  /// Texts that are no files, such as those of `runScript`, are left out.
  init(_ probes: ScriptProbes, on disk: any Disk) throws(HostError) {
    var files: [String: File] = [:]
    for (name, points) in Dictionary(grouping: probes.points, by: \.source.name) {
      guard let path = try? disk.canonical(name), !path.contains(where: \.isNewline) else { continue }
      // Two names, such as a link and its target, may mean one file.
      var file = files[path] ?? File()
      for (line, points) in Dictionary(grouping: points, by: \.line) {
        file.lines[line, default: 0] += points.map { $0.hits.load(ordering: .relaxed) }.max() ?? 0
      }
      for point in points.sorted(by: { $0.line < $1.line }) {
        guard let line = point.entryLine, let function = point.function, function != ProbePoint.anonymous else {
          continue
        }
        // LCOV identifies a function by its name, which a file may define twice.
        let key = file.functions[function].map { $0.line == line ? function : "\(function)@\(line)" } ?? function
        file.functions[key, default: (line, 0)].calls += point.hits.load(ordering: .relaxed)
      }
      files[path] = file
    }
    self.files = files.map { ($0.key, $0.value) }.sorted { $0.0 < $1.0 }
    directory = try disk.canonical(".")
  }

  /// The tracefile format of LCOV.
  var lcov: String {
    files.flatMap { path, file -> [String] in
      let functions = file.functions.sorted { ($0.value.line, $0.key) < ($1.value.line, $1.key) }
      var records = ["TN:", "SF:" + path]
      records += functions.map { "FN:\($0.value.line),\($0.key)" }
      records += functions.map { "FNDA:\($0.value.calls),\($0.key)" }
      records += ["FNF:\(functions.count)", "FNH:\(functions.count { $0.value.calls > 0 })"]
      records += file.lines.sorted { $0.key < $1.key }.map { "DA:\($0.key),\($0.value)" }
      return records + ["LF:\(file.lines.count)", "LH:\(file.lines.count - file.missedLines.count)", "end_of_record"]
    }.map { $0 + "\n" }.joined()
  }

  /// A table of the files, with the lines that have not run.
  var summary: String {
    func row(_ name: String, count: Int, missed: Int, _ ranges: String) -> [String] {
      [name, "\(count - missed) of \(count)", "\(count == 0 ? 100 : (count - missed) * 100 / count) %", ranges]
    }
    let rows = files.map { path, file in
      row(
        FilePath.relative(path, from: directory), count: file.lines.count, missed: file.missedLines.count,
        ranges(of: file))
    }
    let total = row(
      "total", count: files.reduce(0) { $0 + $1.file.lines.count },
      missed: files.reduce(0) { $0 + $1.file.missedLines.count }, "")
    let text = TextColumns.text([["file", "lines run", "share", "not run"]] + rows + [total], width: .max)
    return text.split(separator: "\n").map { String($0.reversed().drop { $0 == " " }.reversed()) }.joined(
      separator: "\n")
  }

  /// As in `4, 9-12`. Lines without a statement do not end a range.
  private func ranges(of file: File) -> String {
    file.lines.sorted { $0.key < $1.key }.split { $0.value > 0 }.map { run in
      (run.prefix(1) + run.dropFirst().suffix(1)).map { String($0.key) }.joined(separator: "-")
    }.joined(separator: ", ")
  }
}
