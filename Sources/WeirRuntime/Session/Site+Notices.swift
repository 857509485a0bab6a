import Synchronization

extension Site {
  /// Bounds the memory of a process that reads new files for months.
  private static let shownNoticesMax = 4096

  /// Shows each notice about a user's file once, however often the file is read.
  package func notifyOnce(_ notices: [String]) {
    for notice in notices {
      let isNew = shownNotices.withLock { shown in
        if shown.count >= Site.shownNoticesMax { shown.removeAll() }
        return shown.insert(notice).inserted
      }
      if isNew { settings.notify("weir: \(notice)") }
    }
  }
}
