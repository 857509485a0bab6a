import Weir
import WeirCommandIO

/// Finds functions and sections of the manual by the words of a phrase, by their synonyms, and by the names that other
/// languages have.
package struct FunctionSearch {
  let query: String
  /// For each word of the query, that word and then its synonyms.
  let terms: [[String]]
  let matching: WordMatching

  /// A search has no time limit, so it takes only this many words.
  private static let termsMax: Int = 12

  package init(_ query: String) {
    self.query = query.lowercased()
    var words: [String] = self.query.split { " ,?".contains($0) }.map(Self.withoutModule)
    let isFiller = { (word: String) in Self.stopWords.contains(word[...]) || word.allSatisfy(\.isNumber) }
    if !words.allSatisfy(isFiller) { words.removeAll(where: isFiller) }
    // A name such as `rolling_max` counts as a whole and by its parts.
    words += words.filter { $0.dropFirst().contains("_") }.flatMap { $0.split(separator: "_").map(String.init) }
    let all = words.flatMap { Self.terms($0.contains(where: \.isLetter) ? $0.filter { $0 != "-" } : $0) }
    terms = Array(all.prefix(Self.termsMax))
    matching = WordMatching(terms: terms)
  }

  /// The words that a question such as "how do I rename a column" has beside its subject.
  private static let stopWords: Set<Substring> = Set(
    """
    a an the this that it its i me my we you your how what which why when do does can should is are be was has have \
    want get to of in on at by for from with into as and or so too very some one two three
    """.split(separator: " "))

  /// `mean` for `np.mean`.
  private static func withoutModule(_ word: Substring) -> String { String(word.split(separator: ".").last ?? word) }

  package var isEmpty: Bool { terms.isEmpty }

  // MARK: Words

  /// A word, or the words of a Chinese one, which has no blanks.
  private static func terms(_ word: String) -> [[String]] {
    guard word.unicodeScalars.contains(where: { $0.value >= 0x2E80 }) else { return [term(word)] }
    var terms: [[String]] = []
    var rest = word[...]
    while !rest.isEmpty {
      let known = synonyms.joined().filter { rest.hasPrefix($0) }.max { $0.count < $1.count }
      if let known { terms.append(term(known)) }
      rest = rest.dropFirst(known?.count ?? 1)
    }
    return terms.isEmpty ? [term(word)] : terms
  }

  private static func term(_ word: String) -> [String] {
    let stem: [UInt8] = WordMatching.stem(word)
    return [word] + synonyms.filter { $0.contains { WordMatching.stem($0) == stem } }.joined().filter { $0 != word }
  }

  /// Synonyms in searches for a function.
  private static let synonyms: [[String]] = [
    ["average", "avg", "mean", "平均", "均值"], ["moving", "rolling", "sliding", "window", "移动", "滑动", "滚动", "窗口"],
    ["cumulative", "running", "cum", "累计", "累积"], ["sum", "total", "求和", "总和", "合计"], ["count", "number", "计数", "个数"],
    ["maximum", "max", "largest", "最大"], ["minimum", "min", "smallest", "最小"], ["deviation", "std", "标准差"],
    ["variance", "var", "方差"],
    ["correlation", "corr", "相关"], ["median", "med", "中位数"], ["percentile", "quantile", "分位"], ["rank", "排名"],
    ["weighted", "加权"],
    ["join", "连接", "关联"], ["sort", "order", "排序"], ["group", "分组"],
    ["distinct", "unique", "duplicate", "deduplicate", "dedupe", "去重"],
    ["null", "missing", "空值", "缺失"], ["fill", "填充"], ["replace", "替换"], ["difference", "diff", "差分"], ["round", "取整"],
    ["string", "text", "字符串", "文本"], ["length", "size", "长度", "大小"], ["uppercase", "upper", "大写"],
    ["lowercase", "lower", "小写"],
    ["split", "拆分", "分割"], ["concatenate", "concat", "拼接"], ["search", "find", "查找"],
    ["import", "load", "read", "导入", "读取", "加载"],
    ["export", "save", "write", "导出", "保存", "写入"], ["file", "文件"], ["date", "day", "日期"], ["time", "timestamp", "时间"],
    ["month", "月"],
    ["year", "年"], ["week", "周"], ["table", "表"], ["column", "列"], ["row", "行"], ["random", "rand", "随机"],
    ["convert", "cast", "转换"],
    ["type", "类型"], ["matrix", "矩阵"], ["vector", "向量"], ["dictionary", "dict", "字典"], ["regression", "回归"],
    ["database", "数据库"],
    ["partition", "分区"], ["previous", "prev", "lag", "shift"], ["delete", "remove", "drop", "删除"],
    ["append", "insert", "add", "追加", "插入"],
    ["ohlc", "ohlcv", "candlestick", "candle", "kline", "k线"], ["chart", "plot", "图表", "画图"], ["failover", "高可用"],
    ["stream", "streaming", "流"], ["subscribe", "subscription", "订阅"], ["engine", "引擎"], ["cluster", "集群"],
    ["test", "测试"], ["per", "each", "every"], ["last", "latest", "newest"], ["store", "save", "keep", "persist"],
    ["nearest", "closest"], ["stop", "cancel", "end"], ["dataframe", "frame"],
  ]
}
