import CKernels

/// The maximum depth of nested values.
///
/// Display, comparison and release recurse on the native stack: deeper nesting would overflow it and end the process.
/// The command's stack of 64 MiB has room for fifty times as many levels in a debug build; a program that embeds Weir
/// may have a smaller one.
package enum NestingLimit {
  private static let levelsMax = 1000

  /// - Throws: `.depth` when a value would be nested too deeply.
  package static func check(_ levels: Int) throws {
    guard levels <= levelsMax else {
      throw KernelError(.depth, "a value cannot be nested deeper than \(levelsMax) levels")
    }
  }

  /// For recursion over syntax trees and plans. A walk over a value calls `ValueWalk.check` instead.
  /// - Throws: `.depth` near the end of the native stack.
  package static func checkStack(_ text: String = "the value is nested too deeply for this") throws {
    guard weir_frame_address() < stackLimit else { return }
    throw KernelError(.depth, text)
  }

  /// The address below which this thread begins no call.
  package static var stackLimit: UInt { weir_stack_lowest_address() + reserve }

  /// Whether what a call has begun, such as the parser of a text, has used half of what is kept for it.
  package static var isNearStackEnd: Bool { weir_frame_address() < weir_stack_lowest_address() + reserve / 2 }

  /// Whether the stack of the calling thread has so many free bytes.
  package static func hasStack(bytes: UInt) -> Bool { weir_frame_address() >= weir_stack_lowest_address() + bytes }

  /// Kept for what runs below a call: kernels, parser, display, the release of deep structures. Of a small stack, as
  /// threads of macOS have it, that is a quarter.
  private static var reserve: UInt { min(512 << 10, UInt(weir_stack_size()) / 4) }
}

extension Cell {
  /// The depth of nested tuples and dictionaries in this value; 0 for other values.
  package var nesting: Int {
    switch heapKind {
    case .vector: (unsafeObject(as: Vector.self) as? AnyVector)?.nesting ?? 0
    case .dictionary: unsafeObject(as: DictionaryObject.self).nesting
    default: 0
    }
  }
}
