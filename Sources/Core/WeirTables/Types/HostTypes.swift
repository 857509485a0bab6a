import WeirHost

// Every kernel throws the one and asks the other: an import of the tables brings both.
package typealias KernelError = WeirHost.KernelError
public typealias Interruption = WeirHost.Interruption
