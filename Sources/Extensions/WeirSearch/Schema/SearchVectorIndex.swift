import CKernels
import WeirAnalytics
import WeirTables

/// The settings of an ANN index. Each search scans all vectors, so those of approximate methods have no effect.
struct SearchVectorIndex: Sendable {
  let column: Int
  let dimension: Int
  /// Whether the score is the inner product, where more is nearer. Otherwise it is the squared Euclidean distance.
  let isInnerProduct: Bool
  let delimiter: [UInt8]

  private static let dimensionMax = 1 << 16
  static let keys = """
    dimension distance_type embedding_delimiter indexer enable_rt_build min_scan_doc_cnt vector_index_type major_order
    builder_name searcher_name build_index_params search_index_params rt_index_params enable_recall_report streamer_name
    is_embedding_saved linear_build_threshold
    """

  init(column: Int, _ parameters: JSONValue) throws {
    guard let dimension = parameters.setting("dimension")?.scalarText.flatMap({ Int($0) }),
      (1...Self.dimensionMax).contains(dimension)
    else { throw SearchFailure("the type ANN needs a `dimension` from 1 to \(Self.dimensionMax) in `parameters`") }
    let distance = parameters.setting("distance_type")?.text ?? "InnerProduct"
    guard distance == "InnerProduct" || distance == "SquaredEuclidean" else {
      throw SearchFailure("`distance_type` is InnerProduct or SquaredEuclidean, not \(distance.cited)")
    }
    (self.column, self.dimension, isInnerProduct) = (column, dimension, distance == "InnerProduct")
    delimiter = Array((parameters.setting("embedding_delimiter")?.text ?? ",").utf8)
  }

  /// Reads the numbers of a vector.
  /// - Parameter target: has room for `dimension` numbers; nil only checks the text.
  /// - Returns: false unless the text has `dimension` finite numbers.
  func parse(_ text: TextBytes, into target: UnsafeMutablePointer<Float>?) -> Bool {
    var (count, isValid) = (0, true)
    text.forEachListValue(separator: delimiter) { digits in
      if count < dimension, let number = Self.number(digits) { target?[count] = number } else { isValid = false }
      count += 1
    }
    return isValid && count == dimension
  }

  func refusal(of text: TextBytes) -> String {
    "\(String(decoding: text.prefix(400), as: UTF8.self).cited) is no vector of \(dimension) numbers"
  }

  private static let powersOfTen = (0...22).map { pow(10, Double($0)) }

  private static func number(_ text: TextBytes) -> Float? {
    // Most numbers are a sign, digits and a point, whose quotient is exact enough for a float.
    var (digits, count, point) = (0.0, 0, Int?.none)
    for (index, byte) in text.enumerated() where index > 0 || byte != UInt8(ascii: "-") {
      if byte == UInt8(ascii: "."), point == nil {
        point = count
      } else if byte &- 48 < 10, count < powersOfTen.count - 1 {
        digits = digits * 10 + Double(byte &- 48)
        count += 1
      } else {
        return Float(String(decoding: text, as: UTF8.self).withoutOuterSpace).flatMap { $0.isFinite ? $0 : nil }
      }
    }
    guard count > 0 else { return nil }
    return Float((text[0] == UInt8(ascii: "-") ? -digits : digits) / powersOfTen[count - (point ?? count)])
  }
}
