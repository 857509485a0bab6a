import WeirHost

/// Java and the libraries of Flink on this machine.
struct FlinkInstallation {
  private let java: String
  private let libraries: String

  static let javaAdvice = "install a JDK of Java 17, such as `apt install openjdk-17-jdk-headless`, or set JAVA_HOME"
  private static let flinkAdvice =
    "run `pip install --no-deps apache-flink-libraries` with the python3 on the PATH, or name Flink's folder with "
    + "--flink-home"

  /// - Throws: `.unsupported` with a line for each thing that is missing.
  init(home: String?, on disk: any Disk) throws {
    let named = SystemProcess.environment("JAVA_HOME").map { FilePath.join($0, "bin/java") }
    let java = named.flatMap { ChildProcess.isExecutable($0) ? $0 : nil } ?? ChildProcess.find("java")
    let libraries = try (home.map { [$0] } ?? Self.packageFolders()).map { FilePath.join($0, "lib") }.first { folder in
      try disk.status(of: folder)?.kind == .directory && disk.list(folder).contains { $0.hasPrefix("flink-dist") }
    }
    guard let java, let libraries else {
      let noFlink = home.map { "'\($0)' has no lib/flink-dist*.jar" } ?? "Flink was not found"
      let lines: [String?] = [
        java == nil ? "Java was not found: \(Self.javaAdvice)" : nil,
        libraries == nil ? "\(noFlink): \(Self.flinkAdvice)" : nil,
      ]
      throw KernelError.unsupported(lines.compactMap { $0 }.joined(separator: "\nweir: "))
    }
    (self.java, self.libraries) = (java, libraries)
  }

  /// The folders of the package `pyflink`. The search leaves out the working directory, and imports nothing from them.
  private static func packageFolders() throws -> [String] {
    guard let python = ChildProcess.find("python3") else { return [] }
    let program = """
      import sys
      sys.path = [folder for folder in sys.path if folder]
      from importlib.util import find_spec
      print(*find_spec("pyflink").submodule_search_locations, sep="\\n")
      """
    let process = try ChildProcess([python, "-c", program], errorPath: "/dev/null")
    var folders: [String] = []
    while !process.hasClosedOutput {
      try Interruption.check()
      folders += try process.lines(waiting: 100)
    }
    return folders
  }

  /// Starts a JVM that runs statements. It writes `job ID` when it has submitted a job, `done` after each, and
  /// `failed MESSAGE` before it gives up. When its standard input closes, it cancels the running job and ends.
  /// - Parameter folder: takes the program, the temporary files of Flink and the log.
  func start(_ statements: [String], in folder: String, logPath: String, on disk: any Disk) throws -> ChildProcess {
    let (source, list) = (FilePath.join(folder, "WeirJobs.java"), FilePath.join(folder, "statements"))
    try disk.write(Array(Self.program.utf8), to: source)
    try disk.write(Array(statements.joined(separator: "\0").utf8), to: list)
    return try ChildProcess(
      [java, "-Djava.io.tmpdir=\(folder)", "-cp", libraries + "/*", source, list], errorPath: logPath)
  }

  /// The PyPI package has no working SQL client. `executeSql` takes no `SET`, so these become the configuration.
  private static let program = """
    import java.nio.file.*;
    import java.util.concurrent.TimeUnit;
    import java.util.regex.*;
    import org.apache.flink.configuration.Configuration;
    import org.apache.flink.core.execution.JobClient;
    import org.apache.flink.table.api.*;

    public class WeirJobs {
      static volatile JobClient running;

      public static void main(String[] arguments) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
          try { if (running != null) running.cancel().get(5, TimeUnit.SECONDS); }
          catch (Exception e) { e.printStackTrace(); }
        }));
        new Thread(() -> {
          try { System.in.readAllBytes(); } catch (Exception e) { e.printStackTrace(); }
          System.exit(1);
        }).start();
        try {
          run(Files.readString(Path.of(arguments[0])).split("\\0"));
          System.exit(0);
        } catch (Throwable error) {
          error.printStackTrace();
          while (error.getCause() != null) error = error.getCause();
          System.out.println("failed " + error.toString().lines().findFirst().orElse(""));
          System.exit(1);
        }
      }

      static void run(String[] statements) throws Exception {
        var settings = new Configuration();
        TableEnvironment tables = null;
        for (String statement : statements) {
          Matcher set = Pattern.compile("SET '(.*?)' = '(.*)'").matcher(statement);
          if (set.matches()) { settings.setString(set.group(1), set.group(2).replace("''", "'")); continue; }
          if (tables == null) tables = TableEnvironment.create(settings.clone());
          TableResult result = tables.executeSql(statement);
          if (result.getJobClient().isEmpty()) continue;
          running = result.getJobClient().get();
          System.out.println("job " + running.getJobID());
          result.await();
          running = null;
          tables = null;
          System.out.println("done");
        }
      }
    }
    """
}
