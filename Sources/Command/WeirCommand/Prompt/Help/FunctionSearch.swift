import Weir
import WeirCommandIO

/// Finds functions by what they do: by the words of their names and descriptions, by the names that other languages
/// have, and by words that mean the same.
package struct FunctionSearch {
  private let query: String
  /// For each word of the query, the words that mean it.
  let terms: [Term]

  struct Term {
    let word: String
    let synonyms: [String]
  }

  package init(_ query: String) {
    self.query = query.lowercased()
    var words: [String] = self.query.split(separator: " ").map(Self.withoutModule)
    if !words.allSatisfy(Self.stopWords.contains) { words.removeAll(where: Self.stopWords.contains) }
    terms = words.flatMap { Self.terms($0.contains(where: \.isLetter) ? $0.filter { $0 != "-" } : $0) }
  }

  /// The words that a question such as "how do I rename a column" has beside its subject.
  private static let stopWords: Set<String> = ["a", "an", "the", "how", "do", "can", "i", "my", "to"]

  /// `mean` for `np.mean`.
  private static func withoutModule(_ word: Substring) -> String { String(word.split(separator: ".").last ?? word) }

  package var isEmpty: Bool { terms.isEmpty }

  /// Those that fit all words, the best first. An unknown name such as `rolling_max` is looked for by its words.
  package func results(in functions: [FunctionEntry]) -> [FunctionEntry] {
    let found = functions.compactMap { function in score(function).map { (score: $0, function: function) } }
    if found.isEmpty, query.contains("_") {
      return FunctionSearch(query.split(separator: "_").joined(separator: " ")).results(in: functions)
    }
    return found.sorted { left, right in
      let (a, b) = (left.function.name, right.function.name)
      return (-left.score, a.count, a) < (-right.score, b.count, b)
    }.map(\.function)
  }

  // MARK: Words

  /// A word, or the words of a Chinese one, which has no blanks.
  private static func terms(_ word: String) -> [Term] {
    guard word.unicodeScalars.contains(where: { $0.value >= 0x2E80 }) else { return [term(word)] }
    var terms: [Term] = []
    var rest = word[...]
    while !rest.isEmpty {
      let known = synonyms.joined().filter { rest.hasPrefix($0) }.max { $0.count < $1.count }
      if let known { terms.append(term(known)) }
      rest = rest.dropFirst(known?.count ?? 1)
    }
    return terms.isEmpty ? [term(word)] : terms
  }

  private static func term(_ word: String) -> Term {
    let singular = word.count > 3 && word.hasSuffix("s") && !word.contains("_") ? String(word.dropLast()) : word
    let group = synonyms.first { $0.contains(word) || $0.contains(singular) }
    return Term(word: singular, synonyms: group?.filter { $0 != singular } ?? [])
  }

  // MARK: Scores

  /// Nil where a word does not fit.
  private func score(_ function: FunctionEntry) -> Int? {
    let texts = Texts(function)
    var sum = 0
    for term in terms {
      let best = max(texts.score(term.word) * 2, term.synonyms.map(texts.score).max() ?? 0)
      if best == 0 { return nil }
      sum += best
    }
    return sum
  }

  /// The texts of a function that are searched.
  private struct Texts {
    let name: String
    let foreignNames: [Substring]
    let subjects: [Substring]
    let summary: [String]
    /// The words of the function's own further paragraphs, which count for less than those of the summary.
    let details: [String]

    init(_ function: FunctionEntry) {
      name = function.name.lowercased()
      foreignNames = function.foreignNames.flatMap { [$0[...]] + $0.split(separator: "_") }
      subjects = FunctionSearch.subjectWords[function.name] ?? []
      summary = WordMatching.words(of: function.summary)
      details = function.help?.paragraphs.dropFirst().flatMap(WordMatching.words) ?? []
    }

    func score(_ word: String) -> Int {
      if name == word { return 10 }
      if subjects.contains(word[...]) { return 7 }
      if word.count > 2, name.contains(word) { return 5 }
      if foreignNames.contains(word[...]) { return 4 }
      return max(WordMatching.score(word, in: summary), WordMatching.score(word, in: details) / 2)
    }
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
    ["test", "测试"],
  ]
}
