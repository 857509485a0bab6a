import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Files that NumPy reads and writes.
extension StandardCatalog {
  static let arrayFiles: [Builtin] = [
    Builtin("saveAsNpy(obj, fileName)") { call in
      let matrix = call[0].matrix
      let values = try matrix?.values ?? call.vector(0)
      let path = try call.string(1)
      try naming(call.name) {
        let bytes = try NumPyArray.encode(values, shape: matrix.map { [$0.rows, $0.columns] } ?? [values.count])
        try call.session.dataFile(path).write(bytes)
      }
      return .missing
    },
    Builtin("loadNpy(fileName)") { call in
      let path = try call.string(0)
      return try naming(call.name) {
        let source: DataFile = try call.session.dataFile(path)
        return try NumPyArray.decode(try bytes(of: source)[...], name: source.path)
      }
    },
    Builtin("loadNpz(fileName)") { call in
      let path = try call.string(0)
      return try naming(call.name) {
        let source: DataFile = try call.session.dataFile(path)
        let file = try bytes(of: source).withUnsafeBytes { MappedFile(copying: $0) }
        let archive = try ZipArchive(file, path: source.path)
        let names = archive.entries.map { $0.name.hasSuffix(".npy") ? String($0.name.dropLast(4)) : $0.name }
        let arrays = AnyVector(capacity: names.count)
        for entry in archive.entries {
          try BufferPool.checkRoom(bytes: 2 * entry.unpackedSize)
          var content: [UInt8] = []
          try archive.read(entry) { content += $0 }
          arrays.push(try NumPyArray.decode(content[...], name: entry.name))
        }
        return .dictionary(try DictionaryObject(keys: try StringVector(names), values: arrays, isOrdered: true))
      }
    },
  ]

  private static func bytes(of source: DataFile) throws -> [UInt8] {
    let file = try source.disk.open(source.path, .read)
    var bytes = [UInt8](repeating: 0, count: try file.size())
    let count = try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: 0) }
    bytes.removeLast(bytes.count - count)
    return bytes
  }
}
