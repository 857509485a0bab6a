import WeirHost

/// Decides, once for a data directory, whether the retention policies and `ttl` values of earlier releases delete.
///
/// Before 0.11.0 they deleted only under `enableRetention=true`. The first process that has this setting, or that
/// writes the directory, records the answer in a file. Each store then keeps the answer with its old policies.
package struct RetentionUpgrade: Sendable {
  private let settings: SiteSettings
  private let disk: any Disk

  private static let enabled: [UInt8] = Array("enableRetention=true\n".utf8)

  package init(_ settings: SiteSettings, on disk: any Disk) {
    self.settings = settings
    self.disk = disk
  }

  /// Backups skip a name with this ending.
  private var path: String { FilePath.join(settings.directory, "retention.lock") }
  private var hasFiles: Bool { disk.isLocal && !settings.isInMemory }
  private func isRecorded() throws -> Bool { try hasFiles && onDisk { try disk.exists(path) } }

  /// Whether the policies of earlier releases delete.
  package func keepsPolicies() throws -> Bool {
    guard try isRecorded() else { return settings.configuration.enabledRetention == true }
    return try onDisk { try disk.copiedContents(of: path) } == Self.enabled
  }

  /// Reads the setting at the start of a process.
  /// - Throws: `.value` for `enableRetention=false`, unless the directory is still to be upgraded.
  package func readSetting() throws {
    guard let isEnabled = settings.configuration.enabledRetention else { return }
    let folders: [String] = ["dfs", "series"].map { FilePath.join(settings.directory, $0) }
    if hasFiles, try !isRecorded(), try onDisk({ try folders.contains { try disk.exists($0) } }) { return record() }
    guard !isEnabled else { return }
    throw KernelError.value(
      "`enableRetention=false` cannot keep data: a retention policy and a `ttl` delete without a setting. "
        + "Remove it from the configuration")
  }

  /// Keeps the answer for later processes, unless the directory has one.
  func record() {
    guard hasFiles, !settings.isReadOnly else { return }
    do {
      guard try !disk.exists(path) else { return }
      // A full disk must not leave an empty file in place of the setting.
      let isEnabled: Bool = settings.configuration.enabledRetention == true
      if isEnabled { try disk.replace(path, with: Self.enabled) } else { _ = try disk.open(path, .readWrite) }
    } catch {
      // The next process reads the setting again.
    }
  }
}
