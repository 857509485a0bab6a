/// The rows of one table in a message for a consumer of `/rest/tmq`.
package struct ConsumerBlock: Sendable {
  package let table: String
  package let columns: RestBlocks
  package let rows: Range<Int>

  package init(table: String, _ columns: RestBlocks, rows: Range<Int>) {
    self.table = table
    self.columns = columns
    self.rows = rows
  }

  /// The rows as a block of results, with the final byte that consumers skip.
  package func encoded() throws -> [UInt8] { try columns.block(rows, padding: 1) }

  /// The layout of `tmq_get_raw`, which has each block with its columns and the name of its table.
  package static func encoded(_ blocks: [ConsumerBlock]) throws -> [UInt8] {
    // The version of the header, and the length of its offsets.
    var bytes: [UInt8] = [100, 0, 0, 0, 0]
    func append(name: String) {
      bytes.append(varint: name.utf8.count + 1)
      bytes += name.utf8
      bytes.append(0)
    }
    bytes.append(littleEndian: blocks.count, width: 4)
    // The blocks have table names and columns.
    bytes += [1, 1]
    for block in blocks {
      let data = try block.encoded()
      bytes.append(varint: 18 + data.count)
      bytes += repeatElement(0, count: 17)
      bytes.append(UInt8(block.columns.precision))
      bytes += data
      // Signed numbers have the zigzag encoding, which doubles them.
      bytes.append(varint: 2 * block.columns.columns.count)
      bytes.append(varint: 2)
      for (index, column) in block.columns.columns.enumerated() {
        bytes += [column.type.rawValue, 0]
        bytes.append(varint: 2 * column.length)
        bytes.append(varint: 2 * (index + 1))
        append(name: column.name)
      }
      append(name: block.table)
    }
    return bytes
  }
}

extension RestSocketRequest {
  /// The answer to `fetch_raw_data`.
  package func answer(message: UInt64, data: [UInt8], _ failure: RestFailure? = nil, timing: Int64) -> [UInt8] {
    var bytes = binaryHeader(action: 8, failure, timing: timing)
    bytes.append(littleEndian: Int(truncatingIfNeeded: message), width: 8)
    // The kind of raw data: rows.
    bytes.append(littleEndian: 2, width: 2)
    bytes.append(littleEndian: data.count, width: 4)
    return bytes + data
  }

  /// The answer to `fetch_raw`, the older form of `fetch_raw_data`.
  package func answer(raw data: [UInt8], message: UInt64, timing: Int64) -> [UInt8] {
    var bytes = Self.answer(block: [], ids: [id, message, 3], timing: timing)
    bytes.append(littleEndian: data.count, width: 4)
    bytes.append(littleEndian: 2, width: 2)
    return bytes + data
  }

  /// The answer to `fetch_block`.
  /// - Parameter ids: the result on `/ws`; the request and the message on `/rest/tmq`.
  package static func answer(block: [UInt8], ids: [UInt64], timing: Int64) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.append(littleEndian: Int(timing), width: 8)
    for id in ids { bytes.append(littleEndian: Int(truncatingIfNeeded: id), width: 8) }
    return bytes + block
  }
}
