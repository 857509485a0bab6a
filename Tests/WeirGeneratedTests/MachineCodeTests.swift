import TestSamples
import Testing

#if arch(x86_64) && os(Linux)
  /// Machine code gives what typed instructions and nodes give: output, errors, and the variables at the end.
  @Suite struct MachineCodeTests {
    /// `WEIR_TEST_SCALE=250` runs 100,000 loops.
    @Test func numericLoopsRunAlikeAllWays() {
      let roundCount = Sample.count(400, small: 60) * Scale.factor / NumericLoops.loopCount
      var translationCount = 0
      for round in 0..<UInt64(roundCount) {
        var generator = NumericLoops(seed: Scale.seed &* 1_000_003 &+ round)
        let script = generator.script()
        let byNodes = LoopRun(script, threshold: .max)
        let typed = LoopRun(script, threshold: 0)
        // With a threshold of 2, code is also dropped and translated again.
        let translated = LoopRun(script, threshold: 0, machineCode: round % 8 == 7 ? 2 : 1)
        translationCount += translated.translationCount
        #expect(byNodes.ending != .syntax && byNodes.ending != .name, "\(script)")
        #expect(typed.translationCount == 0)
        for run in [typed, translated] {
          let difference = zip(run.lines + ["end"], byNodes.lines + ["end"]).first { $0 != $1 }
          #expect(difference == nil, "WEIR_TEST_SEED=\(Scale.seed), round \(round):\n\(script)")
        }
      }
      #expect(translationCount > roundCount * NumericLoops.loopCount)
    }

    @Test(arguments: [
      // One vector has two names, and moves when it grows.
      "a = [1]; &b = a; for (i in 0:3000) { a.append!(b[i] + 1); b[i] = size(a) }",
      // The first store into a shared vector, and into one without a form in machine code, copies its elements.
      "v = 1..40; f = float(v); for (i in 0:40) { if (i == 30) { w = v; g = f }; f[i] = 2f; v[i] = 0; s = f[i] + f[0] }",
      // A string replaces a vector that the loop has read.
      "n = `a`b; s = 0; for (i in 0:40) { v = 1..9; for (j in 0:9) { if (j < 5) s += v[j] else v = n[j % 2] } }",
      // An exit after a draw draws the same number again.
      "setRandomSeed(3); v = 1.5 NULL 2; s = array(DOUBLE, 90); for (i in 0:90) s[i] = rand(1.0, 1)[0] * v[i % 3]",
      // The count of turns passes the point at which the session rests.
      "s = 0l; for (i in 0:1100) { for (j in 0:1000) { if (j > 1 && i < 0) s += j } }",
      // Temporaries live across a call, and there are more of them than registers.
      "s = 0.0; for (i in 1:50) { x = i * 0.1; s += x * 2 - (x * 3 - (x * 4 - (x * 5 - (x * 6 - (x * 7 - exp(x)))))) }",
      "s = 0l; for (i in 1:50) s += i * 2 - (i * 3 - (i * 4 - (i * 5 - (i * 6 - floor(i * 0.3)))))",
      "s = 2020.01.01; v = 2020.01.01 + 0..39; n = 0; for (i in 0:40) { if (v[i] > s + 9) n += 1; v[i] = s }",
      "v = decimal32(1..40, 2); w = v; for (i in 0:40) { x = v[i]; w[39 - i] = x }",
      "t = table(1..40 as q, take(`a`b, 40) as s); n = 0; for (i in 0:40) { if (t.s[i] == `a) n += t.q[i] }",
      // A NaN of FLOAT goes into a vector of DOUBLE.
      "f = float(3e38) * 9 * 0; v = array(DOUBLE, 9); for (i in 0:9) { v[i] = f; v.append!(f) }",
      "v = 1..40; for (i in 0:50) v[i] = v[i] * 2",
      // The interpreter makes a variable null that the code has checked in earlier turns.
      "v = take(1.5 2 3 4 NULL, 60); x = 1.0; s = v + 0; for (i in 0:60) { s[i] = x * 2; x = v[i] + 1 }",
      "v = take(1 2 3 4 NULL, 60); x = 1; s = v + 0; for (i in 0:60) { for (j in 0:3) s[i] = x + j; x = v[i] + 1 }",
      // A rare path changes a checked variable, and a checked index.
      "v = 2.5 NULL; x = 1.0; s = take(0.0, 60); for (i in 0:60) { s[i] = x * 2; if (i % 7 == 6) x = v[i % 2] }",
      "v = 1..9; s = 0; for (i in 0:60) { k = i % 9; s += v[k]; if (i % 7 == 6) k += i / 9; v[k] = v[k] + 1 }",
      // The address of the elements is in a register while they move, and while other registers are lost in a call.
      "a = [1.0]; b = [2.0]; for (i in 0:3000) { a.append!(a[i] + b[i]); b.append!(exp(-b[i])); a[i] = b[i + 1] }",
      // Appends in place alternate with copies, removals and a change of the type, and one vector has two names.
      "a = [1]; s = 0; for (i in 0:900) { a.append!(i); if (i % 97 == 0) c = a; if (i % 89 == 0) a.pop!(); s += size(a) }",
      "a = [1b]; b = [2020.01.01]; for (i in 0:900) { a.append!(i % 3 == 0); b.append!(b[i] + 1); c = a[size(a) - 1] }",
      "a = [1]; for (i in 0:900) { if (i == 500) a = [0.5]; a.append!(i); a[0] = size(a) }",
      "a = [1]; &b = a; for (i in 0:900) { a.append!(size(b)); b.append!(size(a)) }",
      "v = 1..900; w = v[0:450]; for (i in 0:900) w.append!(-i); for (x in v) v.append!(x)",
      // Ranges are empty, descend, have a null, and end at the greatest LONG.
      "s = 0l; for (i in 0:40) { for (j in (i % 7)..3) s = s * 3 % 997 + j; for (j in 3:(i % 5)) s = s * 5 % 997 + j }",
      "v = take(1 2 3, 40) <- [int()]; s = 0; for (i in 0:41) { for (j in 0:v[i]) s += j }",
      "m = 9223372036854775807l; s = 0l; for (i in 0:40) { for (j in (m - i % 3)..m) s += m - j }",
      // A constant leaves a result unchecked only if that cannot become null.
      "v = take(-1.797693134862315e308 2 NULL, 60); s = v + 0; for (i in 0:60) s[i] = (v[i] * 0.5 + 1.0) * 2.5 + -1.0",
      // A range changes its type, and `break` ends ranges and vectors.
      "s = 0; for (i in 0:40) { if (i % 3 == 0) n = 5l else n = 5; for (j in 0:n) { s = j * 999999999; t = s + 1 } }",
      "v = 1..9; s = 0; for (i in 0:40) { for (j in 0:9) { if (j > i % 9) break; for (x in v) { s += x; break } } }",
      // A null waits for its check while a branch and a call pass.
      "v = take(1.5 2 NULL, 60); s = v + 0; for (i in 0:60) s[i] = v[i] * 0 + iif(i % 2 == 0, exp(i * 0.1), 1.0) * 2",
    ])
    func unusualLoopsRunAlikeAllWays(script: String) {
      let translated = LoopRun(script, threshold: 0, machineCode: 1)
      #expect(translated.lines == LoopRun(script, threshold: .max).lines)
      #expect(translated.ending != .syntax && translated.translationCount > 0)
    }

    @Test func aShortLoopIsNotTranslated() {
      let script = "s = 0; for (i in 0:9999) { if (i % 3 == 0) s += i else s -= 1 }"
      #expect(LoopRun(script, threshold: 256, machineCode: 2_000).translationCount == 0)
    }

    /// Each translation is dropped, and the next one waits twice as long.
    @Test func aLoopThatLeavesItsCodeIsSeldomTranslated() {
      let script = "v = take(1.5 NULL, 100000); for (i in 0:100000) x = v[i] * 2"
      #expect((2...12).contains(LoopRun(script, threshold: 0, machineCode: 8).translationCount))
    }
  }
#endif
