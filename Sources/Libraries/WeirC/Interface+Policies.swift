import CWeir
import Weir
import WeirHost

// The functions of weir.h for policies. The header documents them.

@c @implementation
package func weir_set_policy(_ session: OpaquePointer?, _ policy: UnsafePointer<weir_policy>?) -> Int32 {
  let session: ForeignSession? = ForeignSession.of(session)
  return ForeignError.status(session) {
    let given: weir_policy = try required(policy, "policy").pointee
    guard given.time_limit >= 0 else { throw KernelError.value("the time limit must be greater than 0") }
    let policy: Policy = Policy(
      folders: texts(given.folders), hosts: texts(given.hosts), jobs: given.jobs,
      timeLimit: given.time_limit == 0 ? nil : .seconds(min(given.time_limit, 1e9)))
    let task: ForeignTask = try required(session, "session").start { session in
      try session.restrict(by: policy)
      return nil
    }
    _ = task.wait(until: .never)
    _ = try task.outcome?.get()
  }
}

@c @implementation
package func weir_is_overdue(_ task: OpaquePointer?) -> Bool {
  guard let task = ForeignTask.of(task) else { return false }
  return task.session?.isOverdue(task) == true
}

/// The strings of a list that ends with a null pointer.
private func texts(_ list: UnsafePointer<UnsafePointer<CChar>?>?) -> [String] {
  var texts: [String] = []
  while let text = list?[texts.count] { texts.append(SystemProcess.text(text)) }
  return texts
}
