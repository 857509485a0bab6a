import WeirAnalytics
import WeirRuntime
import WeirTables

// Open files.
extension StandardCatalog {
  static let fileHandles: [Builtin] = [
    Builtin(
      "file(name, [mode=\"r\"], [isLittleEndian])",
      summary: "Opens a file: r and r+ read it, w and w+ empty it, a and a+ write behind what is in it.",
      example: Example(
        "f = file(\"/tmp/weirExample.txt\", \"w\")\nf.writeLine(\"hello\")\nf.close()\nfile(\"/tmp/weirExample.txt\").readLine()",
        gives: "hello")
    ) { call in
      let mode = try call.string(1, default: "r")
      return Cell(
        object: try naming(call.name) {
          try FileHandle(
            try call.string(0), mode: mode, isLittleEndian: try call.bool(2, default: true), on: call.session.host.disk)
        },
        kind: .resource)
    },
    Builtin(
      "close(X)", summary: "Closes an open file, or a connection of `xdb`.",
      example: Example(
        "f = file(\"/tmp/weirExample.txt\", \"w\")\nf.close()\nexists(\"/tmp/weirExample.txt\")", gives: "true")
    ) { call in
      // A connection within this process has nothing to release.
      if call[0].function is Connection { return .missing }
      if let server = call[0].function as? ServerConnection { try server.close() } else { try call.file(0).close() }
      return .missing
    },
    Builtin(
      "readLine(handle)", summary: "The next line of an open file; NULL behind the last one.",
      example: Example(
        "saveTextFile(\"a\\nb\\n\", \"/tmp/weirExample.txt\")\nfile(\"/tmp/weirExample.txt\").readLine()", gives: "a")
    ) { call in try naming(call.name) { try call.file(0).readLine().map { .string($0) } ?? .void } },
    Builtin(
      "readLines(handle, [length=1024])",
      summary: "The next lines of an open file, at most `length`; gzip and UTF-16 are decoded.",
      example: Example(
        "saveTextFile(\"a\\nb\\n\", \"/tmp/weirExample.txt\")\nfile(\"/tmp/weirExample.txt\").readLines()",
        gives: "[\"a\",\"b\"]")
    ) { call in .vector(try lines(call, StringArguments.count(call, 1, default: 1024))) },
    Builtin(
      "readLines!(handle, mutable holder, [offset=0], [length=1])",
      summary: "Reads lines into a vector of texts, from the place `offset` on; answers how many.",
      example: Example(
        "saveTextFile(\"a\\nb\\n\", \"/tmp/weirExample.txt\")\nx = array(STRING, 3)\n"
          + "file(\"/tmp/weirExample.txt\").readLines!(x, 0, 3)",
        gives: "2")
    ) { call in
      let holder = try call.vector(1)
      let (offset, length) = try room(call, in: holder.count)
      return try fill(holder, from: offset, with: try lines(call, length))
    },
    Builtin(
      "writeLine(handle, string, [windowsLineEnding=false])",
      summary: "Writes a text and a line break to an open file; answers true.",
      example: Example("writeLine(file(\"/tmp/weirExample.txt\", \"w\"), \"hello\")", gives: "true")
    ) { call in
      let lineBreak = try call.bool(2, default: false) ? "\r\n" : "\n"
      try naming(call.name) { try call.file(0).write(call[1].text + lineBreak) }
      return .bool(true)
    },
    Builtin(
      "writeLines(handle, object, [offset=0], [length], [windowsLineEnding=false])",
      summary: "Writes texts, a line each, to an open file; answers how many.",
      example: Example("writeLines(file(\"/tmp/weirExample.txt\", \"w\"), `a`b)", gives: "2")
    ) { call in
      let texts = try call.vectorOrScalar(1)
      let start = min(try StringArguments.count(call, 2, default: 0), texts.count)
      let count = min(try StringArguments.count(call, 3, default: .max), texts.count - start)
      let lineBreak = try call.bool(4, default: false) ? "\r\n" : "\n"
      try naming(call.name) {
        try call.file(0).write((start..<(start + count)).map { texts.text(at: $0) + lineBreak }.joined())
      }
      return .int(count)
    },
    Builtin(
      "seek(handle, offset, [mode=1])",
      summary: "Moves within an open file, from HEAD, CURRENT or TAIL; answers where that is in bytes.",
      example: Example(
        "saveTextFile(\"hello\", \"/tmp/weirExample.txt\")\nfile(\"/tmp/weirExample.txt\").seek(0, TAIL)", gives: "5")
    ) { call in
      guard let origin = FileHandle.Origin(rawValue: try call.int(2, default: 1)) else {
        throw call.invalid(2, "must be HEAD, CURRENT or TAIL")
      }
      let offset = try call.int(1)
      let position = try naming(call.name) { try call.file(0).seek(offset, from: origin) }
      return Int32(exactly: position).map { .int($0) } ?? .long(Int64(position))
    },
    Builtin(
      "readBytes(fileHandle, sizeInByte)",
      summary: "The next bytes of an open file, as CHAR; an error where it has fewer.",
      example: Example(
        "saveTextFile(\"hello\", \"/tmp/weirExample.txt\")\nfile(\"/tmp/weirExample.txt\").readBytes(2)",
        gives: "['h','e']")
    ) { call in
      let count = try StringArguments.count(call, 1)
      let bytes = try naming(call.name) { try call.file(0).readBytes(count) }
      let result = try FixedVector(.char, count: count)
      bytes.withUnsafeBytes { if let source = $0.baseAddress { result.raw.copyMemory(from: source, byteCount: count) } }
      return .vector(result)
    },
    Builtin(
      "writeBytes(handle, bytes)", summary: "Writes bytes, CHAR or a text, to an open file; answers how many.",
      example: Example("writeBytes(file(\"/tmp/weirExample.txt\", \"w\"), ['h', 'i'])", gives: "2")
    ) { call in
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
