import WeirEditor
import WeirHost

extension CommandLineTool {
  /// The endings of the files that count as scripts in a folder.
  static let scriptEndings = [".dos", ".sql"]

  /// Reports what is wrong with scripts, and with those in folders, without running them. Notes and warnings do not
  /// change the status, except with `--strict`.
  func check(_ sources: [ScriptSource], _ format: OutputFormat) -> ExitCode {
    var status = ExitCode.success
    let records = JSONOutput(streams.output)
    let engine = engine(of: sources.first)
    var summary = CheckSummary()
    func check(_ source: ScriptSource, in folder: String?) {
      do throws(ScriptReadError) {
        let unit = try reader.read(source)
        let directories = folder.flatMap { moduleDirectories(of: unit, in: $0) }
        let options = CheckOptions(isPortable: site.configuration.isPortable, moduleDirectories: directories)
        let findings = engine.check(unit, options)
        for finding in findings {
          if format == .json { records.report(finding, in: source.name) } else { streams.report(finding.failure) }
        }
        summary.add(source.name, findings)
        if status == .success, findings.contains(where: fails) { status = .scriptError }
      } catch {
        summary.addUnreadable()
        refuse("\(error)")
      }
    }
    func refuse(_ reason: String) {
      streams.report("weir: \(reason)")
      status = .inputOutput
    }
    for source in sources {
      // A path that cannot be looked at is reported when it is read.
      guard case .file(let folder) = source, (try? host.disk.status(of: folder))?.kind == .directory else {
        check(source, in: nil)
        continue
      }
      do throws(HostError) {
        let files = try ScriptFolder.files(in: folder, endings: Self.scriptEndings, on: host.disk)
        if files.isEmpty { refuse("there is no .dos or .sql file in '\(folder)'") }
        for file in files { check(.file(file), in: folder) }
      } catch { refuse("\(error)") }
    }
    if format != .json, let text = summary.text { streams.report(text) }
    return status
  }

  private func fails(_ finding: CheckFinding) -> Bool {
    if finding.isFatal { return true }
    guard settings.isStrict else { return finding.severity == .error }
    // The warnings of `--portable` are those about something unsupported.
    return [.error, .note].contains(finding.severity) || finding.failure.code == "SYSTEM_Unsupported"
  }

  /// For a script in a folder: the folders `modules` from the script up to that folder and in the working directory,
  /// and for a module the folder that it is found in. Nil with `--module-dir`.
  private func moduleDirectories(of unit: SourceUnit, in folder: String) -> [String]? {
    guard settings.moduleDirectories.isEmpty else { return nil }
    var directories = ScriptFolderLayout.moduleRoot(of: unit.name, text: Array(unit.text.utf8)).map { [$0] } ?? []
    var parent = unit.name
    repeat {
      parent = FilePath.parent(of: parent)
      directories.append(FilePath.normalized(FilePath.join(parent, "modules")))
    } while parent.utf8.count > folder.utf8.count
    return directories.contains("modules") ? directories : directories + ["modules"]
  }
}
