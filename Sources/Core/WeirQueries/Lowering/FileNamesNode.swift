import WeirRuntime
import WeirSyntax
import WeirTables

/// The source of a query that reads the column `filename`. If it names files, their table gets that column.
final class FileNamesNode: Node {
  private let source: Node

  fileprivate init(_ source: Node) {
    self.source = source
    super.init(span: source.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value: Cell = try frame.table(source)
    do {
      guard let files = try TextAsTable.table(of: value, name: nil, for: nil, frame) else { return value }
      guard files.heapKind == .resource, let table = files.object as? any FileNaming else { return files }
      return try table.withFileNames()
    } catch { throw placed(error) }
  }
}

extension Lowerer {
  /// Asks the only table of a query for the names of its files, if the word `filename` has no other meaning there.
  func namingFiles(
    _ source: QuerySource, of query: SelectStatement, _ words: NameCollector, _ scope: Scope
  )
    -> QuerySource
  {
    guard case .table(let node, let name) = source, case .table(let written)? = query.source?.kind,
      let word = words.operandNames.first(where: { $0.utf8.count == 8 && $0.lowercased() == ColumnLabel.fileName.text }
      ),
      !hidesTable(word, scope), session.functions[word] == nil, !(node is CommonTableNode),
      !(query.items + query.grouping.flatMap(\.keys)).contains(where: {
        $0.aliases.contains { $0.text.lowercased() == ColumnLabel.fileName.text }
      })
    else { return source }
    switch written.kind {
    case .constant, .binary: break
    case .name(let variable) where isVariable(variable.text, scope): break
    default: return source
    }
    return .table(FileNamesNode(node), name: name)
  }
}
