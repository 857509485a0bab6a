// The C library of the platform under one name, so that no other file asks which platform it is. `WeirHost` alone
// imports this module.

#if canImport(Glibc)
  @_exported import Glibc
#elseif canImport(Musl)
  @_exported import Musl
#elseif canImport(Darwin)
  @_exported import Darwin
#endif
