import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// Open files.
extension StandardCatalog {
  static let fileHandles: [Builtin] = [
    Builtin("file(name, [mode=\"r\"], [isLittleEndian])") { call in
      let mode = try call.string(1, default: "r")
      return Cell(
        object: try naming(call.name) {
          let file: DataFile = try call.session.dataFile(try call.string(0))
          return try FileHandle(file.path, mode: mode, isLittleEndian: try call.bool(2, default: true), on: file.disk)
        },
        kind: .resource)
    },
    Builtin("close(X)") { call in
      // A database and a connection within this process have nothing to release.
      if call[0].function is Connection || call[0].databaseHandle != nil { return .missing }
      if let server = call[0].function as? ServerConnection { try server.close() } else { try call.file(0).close() }
      return .missing
    },
    Builtin("readLine(handle)") { call in
      try naming(call.name) { try call.file(0).readLine().map { .string($0) } ?? .void }
    },
    Builtin("readLines(handle, [length=1024])") { call in
      .vector(try lines(call, StringArguments.count(call, 1, default: 1024)))
    },
    Builtin("readLines!(handle, mutable holder, [offset=0], [length=1])") { call in
      let holder = try call.vector(1)
      let (offset, length) = try room(call, in: holder.count)
      return try fill(holder, from: offset, with: try lines(call, length))
    },
    Builtin("writeLine(handle, string, [windowsLineEnding=false])") { call in
      let lineBreak = try call.bool(2, default: false) ? "\r\n" : "\n"
      try naming(call.name) { try call.file(0).write(call[1].text + lineBreak) }
      return .bool(true)
    },
    Builtin("writeLines(handle, object, [offset=0], [length], [windowsLineEnding=false])") { call in
      let texts = try call.vectorOrScalar(1)
      let start = min(try StringArguments.count(call, 2, default: 0), texts.count)
      let count = min(try StringArguments.count(call, 3, default: .max), texts.count - start)
      let lineBreak = try call.bool(4, default: false) ? "\r\n" : "\n"
      try naming(call.name) {
        try call.file(0).write((start..<(start + count)).map { texts.text(at: $0) + lineBreak }.joined())
      }
      return .int(count)
    },
    Builtin("seek(handle, offset, [mode=1])") { call in
      guard let origin = FileHandle.Origin(rawValue: try call.int(2, default: 1)) else {
        throw call.invalid(2, "must be HEAD, CURRENT or TAIL")
      }
      let offset = try call.int(1)
      let position = try naming(call.name) { try call.file(0).seek(offset, from: origin) }
      return Int32(exactly: position).map { .int($0) } ?? .long(Int64(position))
    },
    Builtin("readBytes(fileHandle, sizeInByte)") { call in
      let count = try StringArguments.count(call, 1)
      let bytes = try naming(call.name) { try call.file(0).readBytes(count) }
      let result = try FixedVector(.char, count: count)
      bytes.withUnsafeBytes { if let source = $0.baseAddress { result.raw.copyMemory(from: source, byteCount: count) } }
      return .vector(result)
    },
    Builtin("writeBytes(handle, bytes)") { call in
      let values = try call.vectorOrScalar(1)
      var bytes: [UInt8] = []
      try naming(call.name) {
        // The byte 128 is the null of CHAR.
        if values.type == .char, values.storage.isFixedWidth {
          bytes = Array(UnsafeRawBufferPointer(start: values.raw, count: values.count))
        } else {
          try TextRows.forEach(values) { bytes += $0 }
        }
        try call.file(0).write(bytes)
      }
      return .int(bytes.count)
    },
  ]
  private static func lines(_ call: borrowing Call, _ most: Int) throws -> StringVector {
    let handle = try call.file(0)
    let result = try StringVector(count: 0)
    try naming(call.name) {
      while result.count < most, let line = try handle.readLine() { try result.appendText(line) }
    }
    return result
  }

  /// The arguments `offset` and `length`, where `length` is 1 when it is missing.
  /// - Throws: `.value` when `count` elements have no such places.
  static func room(_ call: borrowing Call, in count: Int) throws -> (offset: Int, length: Int) {
    let offset = try StringArguments.count(call, 2, default: 0)
    let length = try StringArguments.count(call, 3, default: 1)
    guard offset <= count, length <= count - offset else {
      throw call.invalid(3, "must be at most \(max(count - offset, 0)): `\(call.parameterName(1))` has no more places")
    }
    return (offset, length)
  }

  /// Puts `values` into a vector that has room for them; answers how many there are.
  static func fill(_ holder: Vector, from offset: Int, with values: Vector) throws -> Cell {
    for index in 0..<values.count { try holder.set(offset + index, values.cell(at: index)) }
    return .int(values.count)
  }
}
