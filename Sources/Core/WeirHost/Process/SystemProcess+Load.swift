import CLibrary

extension SystemProcess {
  /// The processor time that all threads of this process have used.
  package static var processorNanoseconds: Int64 {
    var time = timespec()
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
  }

  /// The load of the machine over the last minute; nil when the system does not tell it.
  package static var loadAverage: Double? {
    var load: Double = 0
    return getloadavg(&load, 1) == 1 ? load : nil
  }
}
