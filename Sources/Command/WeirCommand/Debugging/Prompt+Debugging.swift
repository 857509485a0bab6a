import Synchronization
import WeirHost
import WeirRuntime

// The debugger's commands at the prompt.
extension Prompt {
  private var debugSession: SessionContext? { (engine as? SessionEngine)?.session }
  private var debugger: Debugger? { tool.site.probes?.observer as? Debugger }

  /// `.debug`: steps through a statement, or opens a waiting task or the last error.
  func debug(_ statement: String) {
    withDialogue { dialogue, session in
      let debugger = dialogue.debugger
      if !statement.isEmpty {
        debugger.stopAtEntry()
        state.commandStatus = run(SourceUnit(text: statement, name: "<input>"))
      } else if debugger.hasWaitingTask {
        attend(dialogue, in: session) {}
      } else {
        debugger.frontEnd = dialogue.talk
        let isOpened = tool.interrupts.whileCalling({ dialogue.interrupt() }) { debugger.openLastFailure(in: session) }
        if !isOpened { complain("no statement has failed yet; .debug STATEMENT steps through one") }
      }
    }
  }

  func setBreakpoint(_ operand: String) {
    withDialogue { dialogue, session in say(try dialogue.setBreakpoint(operand, in: session, file: nil)) }
  }

  func clearBreakpoints(_ operand: String) {
    withDialogue { dialogue, _ in say(try dialogue.clearBreakpoints(operand)) }
  }

  /// Runs an entry. If there are breakpoints, its task and all others may stop meanwhile.
  func debugging(_ entry: () -> Outcome) -> Outcome {
    guard let debugger, debugger.isAtPrompt, debugger.probes.isOn.load(ordering: .relaxed), let session = debugSession
    else { return entry() }
    // The line with the running time would be drawn over the dialogue.
    _ = output.end()
    return attend(DebugDialogue(debugger, tool: tool, editor: editor), in: session) {
      let outcome = entry()
      // Handlers get the rows of the entry now, while they can stop. The only error of the wait is an interruption.
      if case .completed = outcome { try? session.asTask { try session.site.services.settle() } }
      return outcome
    }
  }

  private func attend<Value>(_ dialogue: DebugDialogue, in session: SessionContext, _ body: () -> Value) -> Value {
    let debugger = dialogue.debugger
    debugger.frontEnd = dialogue.talk
    debugger.follow(session)
    return tool.interrupts.whileCalling({ dialogue.interrupt() }) {
      debugger.beginAttending()
      defer { debugger.endAttending(in: session) }
      return body()
    }
  }

  private func withDialogue(_ body: (DebugDialogue, SessionContext) throws -> Void) {
    guard let debugger, debugger.isAtPrompt, let session = debugSession, session.probes != nil else {
      return complain(
        "the debugger's commands work only at the prompt of a terminal, without --profile, and not on a node")
    }
    do { try body(DebugDialogue(debugger, tool: tool, editor: editor), session) } catch {
      complain(ScriptError.list(error)[0].description)
    }
  }
}
