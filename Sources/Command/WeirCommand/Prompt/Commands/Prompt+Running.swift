import Synchronization
import WeirHost
import WeirRuntime

// Commands that run something.
extension Prompt {
  func showLast() {
    do {
      if try !output.showingAll({ try engine.showLast(into: output) }) { complain("no value has been shown yet") }
    } catch { complain(error) }
  }

  func readScript(_ path: String) {
    // Quotes around the path are optional.
    let name = path.filter { $0 != "\"" }
    guard !name.isEmpty else { return complain(".read needs a file") }
    do throws(ScriptReadError) {
      var unit = try tool.reader.read(.file(name))
      // A pipe has no canonical path.
      unit.origin = .read(path: (try? tool.host.disk.canonical(name)) ?? name)
      state.commandStatus = run(unit)
    } catch {
      tool.streams.report("weir: \(error)")
      state.commandStatus = .inputOutput
    }
  }

  func listNodes() { show("getSimNodes()") }

  func chooseNode(_ operand: String) {
    // Scripts write the names of nodes in quotes.
    let name = operand.filter { !"\"'`".contains($0) }
    do {
      let isNew = try engine.chooseNode(name.isEmpty ? nil : name)
      if isNew, tool.streams.input.isTerminal { say("started the node \(name), which belongs to no Raft group") }
    } catch {
      complain(ScriptError.list(error)[0].description)
    }
  }

  /// Of an error only the message counts: the person has not written the query.
  func show(_ query: String, into target: (any UnitOutput)? = nil) {
    for failure in engine.run(SourceUnit(text: query, name: "<input>"), into: target ?? output).failures {
      complain(failure.message)
    }
  }

  private func report(_ outcome: Outcome) {
    tool.report(outcome)
    state.commandStatus = outcome.exitCode
  }

  func tail(_ name: String) {
    guard !name.isEmpty else { return complain(".tail needs a table; .streams lists those that rows come to") }
    let isPressed = PressFlag()
    tool.interrupts.whileCalling({ isPressed.raise() }) {
      do {
        var next = try engine.showRows(of: name, from: nil, into: output)
        while isPressed.wait(seconds: Prompt.tailSeconds, on: tool.host.clock) {
          next = try engine.showRows(of: name, from: next, into: output)
        }
        // The terminal has shown the key where the cursor was.
        say("")
      } catch { complain(error) }
    }
  }

  private static let tailSeconds = 0.1

  func watch(_ text: String) {
    let words = text.split(separator: " ", maxSplits: 1)
    guard words.count == 2, let seconds = Double(words[0]), seconds > 0, seconds.isFinite else {
      return complain(".watch needs seconds and an expression, as in .watch 2 now()")
    }
    evaluate(String(words[1]), every: seconds, into: output)
  }

  func plot(_ text: String) {
    guard !text.isEmpty else {
      return complain(".plot needs what plot takes, as in .plot select time, price from trades")
    }
    evaluate(
      "plot(\(text))", every: Prompt.redrawSeconds, into: RedrawnOutput(tool.streams.output, view: output.view))
  }

  private static let redrawSeconds = 0.2

  /// Evaluates an expression again and again until Ctrl-C.
  private func evaluate(_ expression: String, every seconds: Double, into output: any UnitOutput) {
    let unit = SourceUnit(text: expression, name: "<input>")
    let isPressed = PressFlag()
    tool.interrupts.whileCalling({ [engine] in
      isPressed.raise()
      engine.interrupt()
    }) {
      repeat {
        let outcome = engine.run(unit, into: output)
        report(outcome)
        if outcome.exitCode != .success { return }
      } while isPressed.wait(seconds: seconds, on: tool.host.clock)
      // The terminal has shown the key where the cursor was.
      say("")
    }
  }
}

/// A flag that Ctrl-C sets.
private final class PressFlag: Sendable {
  /// Short against the tenth of a second in which Ctrl-C is to be answered.
  private static let stepNanoseconds: Int64 = 20_000_000
  private let isPressed = Atomic(false)

  func raise() { isPressed.store(true, ordering: .relaxed) }

  /// False as soon as there was a Ctrl-C.
  func wait(seconds: Double, on clock: any Clock) -> Bool {
    var left = Int64(min(seconds, 1e9) * 1e9)
    while left > 0 {
      if isPressed.load(ordering: .relaxed) { return false }
      clock.sleep(nanoseconds: min(Self.stepNanoseconds, left))
      left -= Self.stepNanoseconds
    }
    return !isPressed.load(ordering: .relaxed)
  }
}
