"""The loops of everyday.py, in Python, Weir and Lua."""

import json
from collections.abc import Callable
from typing import Any

import polars as pl
from everyday_data import Work
from polars import col


def merge_sort(x: list[float]) -> list[float]:
    n = len(x)
    if n < 2:
        return x
    a, b, result, i, j = merge_sort(x[: n // 2]), merge_sort(x[n // 2 :]), [], 0, 0
    for _ in range(n):
        if j >= len(b) or (i < len(a) and a[i] <= b[j]):
            result.append(a[i])
            i += 1
        else:
            result.append(b[j])
            j += 1
    return result


def grown(qty: list[int], low: int, high: int) -> tuple | None:
    if low == high:
        return None
    middle = (low + high) // 2
    return grown(qty, low, middle), qty[middle], grown(qty, middle + 1, high)


def heaviest(tree: tuple | None) -> int:
    return 0 if tree is None else tree[1] + max(heaviest(tree[0]), heaviest(tree[2]))


def word_counts(words: list[str]) -> list[int]:
    counts: dict[str, int] = {}
    for word in words:
        if word in counts:
            counts[word] += 1
        else:
            counts[word] = 1
    return [len(counts), counts[words[0]]]


def nested(sym: list[str], desk: list[int], qty: list[int]) -> int:
    book: dict[str, dict[int, int]] = {}
    for i in range(len(sym)):
        if sym[i] not in book:
            book[sym[i]] = {}
        book[sym[i]][desk[i]] = book[sym[i]].get(desk[i], 0) + qty[i]
    return book[sym[0]][desk[0]]


class Position:
    def __init__(self) -> None:
        self.held, self.cost = 0, 0.0

    def fill(self, price: float, amount: int) -> None:
        self.cost += price * amount
        self.held += amount

    def average(self) -> float:
        return self.cost / self.held


def dearer(px: list[float], qty: list[int]) -> int:
    position, count = Position(), 0
    for i in range(len(px)):
        position.fill(px[i], qty[i])
        if px[i] > position.average() + 0.001:
            count += 1
    return count


def scaler(factor: int) -> Callable[[float], float]:
    return lambda x: x * factor


def scaled(px: list[float], qty: list[int]) -> float:
    total = 0.0
    for i in range(len(px)):
        f = scaler(qty[i])
        total += f(px[i])
    return total


def labels(sym: list[str], qty: list[int]) -> list[str]:
    result = []
    for i in range(len(sym)):
        result.append(sym[i].lower() + "-" + str(qty[i]).rjust(5, "0"))
    return result


def ordered(lines: list[str]) -> int:
    total = 0
    for line in lines:
        for part in line.split("|"):
            if part.startswith("38="):
                total += int(part[3:])
    return total


def messages(sym: list[str], px: list[float], qty: list[int]) -> Callable[[], list[float]]:
    result = []
    for i in range(len(sym)):
        result.append(json.dumps({"sym": sym[i], "px": px[i], "qty": qty[i]}))
    return lambda: [json.loads(text)["px"] for text in result]


def ranges(px: list[float]) -> float:
    total = 0.0
    for i in range(10, len(px)):
        recent = px[i - 10 : i]
        total += max(recent) - min(recent)
    return total


def vowels(names: list[str]) -> int:
    wanted, count = {"a", "e", "o", "u"}, 0
    for name in names:
        for i in range(len(name)):
            if name[i] in wanted:
                count += 1
    return count


def cleaned(written: list[str]) -> list[str]:
    result = []
    for text in written:
        result.append(text.strip(" ").replace(".N", ""))
    return result


def loop(columns: list[str | pl.Expr], before: str, call: str, python: Callable, lua: str = "", **more: Any) -> Work:
    """`python` takes the columns as lists. In Lua they are global arrays, which count from 1."""
    return Work(
        "loops",
        columns,
        call,
        {"CPython": lambda d: python(*d.lists.values())} | ({"LuaJIT": lua} if lua else {}),
        before,
        **more,
    )


LOOPS = {
    "merge sort": loop(
        ["px"],
        """
        def mergeSort(x) {
          n = size(x)
          if (n < 2) return x
          a = mergeSort(x[0:(n / 2)]); b = mergeSort(x[(n / 2):n]); result = array(DOUBLE, 0); i = 0; j = 0
          for (k in 0:n) {
            if (j >= size(b) || (i < size(a) && a[i] <= b[j])) { result.append!(a[i]); i += 1 }
            else { result.append!(b[j]); j += 1 }
          }
          return result
        }""",
        "mergeSort(px)",
        merge_sort,
        """
        local function slice(x, from, to) local r = {} for i = from, to do r[i - from + 1] = x[i] end return r end
        local function sorted(x)
          local n = #x
          if n < 2 then return x end
          local half = math.floor(n / 2)
          local a, b, result, i, j = sorted(slice(x, 1, half)), sorted(slice(x, half + 1, n)), {}, 1, 1
          for k = 1, n do
            if j > #b or (i <= #a and a[i] <= b[j]) then result[k] = a[i]; i = i + 1
            else result[k] = b[j]; j = j + 1 end
          end
          return result
        end
        function work() return sorted(px) end""",
        sizes=(500, 10000),
    ),
    "a tree of tuples": loop(
        ["qty"],
        """
        def grown(qty, low, high) {
          if (low == high) return NULL
          middle = (low + high) / 2
          return (grown(qty, low, middle), qty[middle], grown(qty, middle + 1, high))
        }
        def heaviest(tree) {
          if (isVoid(tree)) return 0l
          return tree[1] + max(heaviest(tree[0]), heaviest(tree[2]))
        }""",
        "heaviest(grown(qty, 0, size(qty)))",
        lambda qty: heaviest(grown(qty, 0, len(qty))),
        """
        local function grown(qty, low, high)
          if low == high then return false end
          local middle = math.floor((low + high) / 2)
          return {grown(qty, low, middle), qty[middle + 1], grown(qty, middle + 1, high)}
        end
        local function heaviest(tree) return tree and tree[2] + math.max(heaviest(tree[1]), heaviest(tree[3])) or 0 end
        function work() return heaviest(grown(qty, 0, #qty)) end""",
    ),
    "word counts": loop(
        [pl.format("word{}", col("qty")).alias("words")],
        """
        def wordCounts(words) {
          counts = dict(STRING, INT)
          for (word in words) { if (word in counts) counts[word] += 1; else counts[word] = 1 }
          return [size(counts), counts[words[0]]]
        }""",
        "wordCounts(words)",
        word_counts,
        """
        function work()
          local counts, size = {}, 0
          for _, word in ipairs(words) do
            if counts[word] then counts[word] = counts[word] + 1 else counts[word] = 1; size = size + 1 end
          end
          return {size, counts[words[1]]}
        end""",
    ),
    "nested dictionaries": loop(
        ["sym", (col("id") % 7).alias("desk"), "qty"],
        """
        def nested(sym, desk, qty) {
          book = dict(STRING, ANY)
          for (i in 0:size(sym)) {
            if (!(sym[i] in book)) book[sym[i]] = dict(LONG, LONG)
            book[sym[i]][desk[i]] = nullFill(book[sym[i]][desk[i]], 0) + qty[i]
          }
          return book[sym[0]][desk[0]]
        }""",
        "nested(sym, desk, qty)",
        nested,
        """
        function work()
          local book, sym, desk, qty = {}, sym, desk, qty
          for i = 1, #sym do
            if not book[sym[i]] then book[sym[i]] = {} end
            book[sym[i]][desk[i]] = (book[sym[i]][desk[i]] or 0) + qty[i]
          end
          return book[sym[1]][desk[1]]
        end""",
    ),
    "methods of an object": loop(
        ["px", "qty"],
        r"""
        class Position {
          held :: LONG
          cost :: DOUBLE
          def Position() { held = 0l; cost = 0.0 }
          def fill(price, amount) { cost += price * amount; held += amount }
          def average() { return cost \ held }
        }
        def dearer(px, qty) {
          position = Position(); n = 0
          for (i in 0:size(px)) { position.fill(px[i], qty[i]); if (px[i] > position.average() + 0.001) n += 1 }
          return n
        }""",
        "dearer(px, qty)",
        dearer,
        """
        local Position = {}
        Position.__index = Position
        function Position:fill(price, amount) self.cost = self.cost + price * amount; self.held = self.held + amount end
        function Position:average() return self.cost / self.held end
        function work()
          local position, n, px, qty = setmetatable({held = 0, cost = 0}, Position), 0, px, qty
          for i = 1, #px do position:fill(px[i], qty[i]); if px[i] > position:average() + 0.001 then n = n + 1 end end
          return n
        end""",
    ),
    "new closures": loop(
        ["px", "qty"],
        """
        def scaler(factor) { return x -> x * factor }
        def scaled(px, qty) {
          total = 0.0
          for (i in 0:size(px)) { f = scaler(qty[i]); total += f(px[i]) }
          return total
        }""",
        "scaled(px, qty)",
        scaled,
        """
        local function scaler(factor) return function(x) return x * factor end end
        function work()
          local total, px, qty = 0, px, qty
          for i = 1, #px do local f = scaler(qty[i]); total = total + f(px[i]) end
          return total
        end""",
    ),
    "labels": loop(
        ["sym", "qty"],
        """
        def labels(sym, qty) {
          result = array(STRING, 0)
          for (i in 0:size(sym)) result.append!(lower(sym[i]) + "-" + lpad(string(qty[i]), 5, "0"))
          return result
        }""",
        "labels(sym, qty)",
        labels,
        """
        function work()
          local result, sym, qty = {}, sym, qty
          for i = 1, #sym do
            local digits = tostring(qty[i])
            result[i] = sym[i]:lower() .. "-" .. ("0"):rep(5 - #digits) .. digits
          end
          return result
        end""",
    ),
    "fields of messages": loop(
        [pl.format("35=D|55={}|38={}|44={}", "sym", "qty", "px").alias("lines")],
        """
        def ordered(lines) {
          total = 0l
          for (line in lines) {
            for (part in split(line, "|")) { if (startsWith(part, "38=")) total += int(substr(part, 3)) }
          }
          return total
        }""",
        "ordered(lines)",
        ordered,
        """
        function work()
          local total = 0
          for _, line in ipairs(lines) do
            for part in line:gmatch("[^|]+") do
              if part:sub(1, 3) == "38=" then total = total + tonumber(part:sub(4)) end
            end
          end
          return total
        end""",
        sizes=(500, 15000),
    ),
    "JSON for each row": loop(
        ["sym", "px", "qty"],
        """
        def messages(sym, px, qty) {
          result = array(STRING, 0)
          for (i in 0:size(sym)) result.append!(toStdJson({"sym": sym[i], "px": px[i], "qty": qty[i]}))
          return result
        }""",
        "messages(sym, px, qty)",
        messages,
        answer='jsonExtract(r_, "px", "double")',
        sizes=(500, 10000),
    ),
    "vowels of names": loop(
        ["name"],
        """
        def vowels(names) {
          wanted = set(["a", "e", "o", "u"]); n = 0
          for (name in names) { for (i in 0:strlen(name)) { if (name[i] in wanted) n += 1 } }
          return n
        }""",
        "vowels(name)",
        vowels,
        sizes=(100, 3000),
    ),
    "cleaned tickers": loop(
        [pl.format(" {}.N ", "sym").alias("written")],
        """
        def cleaned(written) {
          result = array(STRING, 0)
          for (text in written) result.append!(strReplace(trim(text), ".N", ""))
          return result
        }""",
        "cleaned(written)",
        cleaned,
    ),
    "short slices": loop(
        ["px"],
        """
        def ranges(px) {
          total = 0.0
          for (i in 10:size(px)) { recent = px[(i - 10):i]; total += max(recent) - min(recent) }
          return total
        }""",
        "ranges(px)",
        ranges,
        """
        function work()
          local total, px = 0, px
          for i = 10, #px - 1 do
            local recent = {unpack(px, i - 9, i)}
            total = total + math.max(unpack(recent)) - math.min(unpack(recent))
          end
          return total
        end""",
    ),
}
