import static org.apache.flink.table.api.Expressions.$;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.runtime.typeutils.InternalTypeInfo;
import org.apache.flink.table.types.logical.IntType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.TimestampType;
import org.apache.flink.types.Row;

/**
 * Runs queries of streams.py in Flink. A line of input has a number of passes and a query. A line of output has the
 * processor seconds of one pass, the rows of all passes, and the sum of their column `cells`.
 *
 * <p>The rows of rows.csv are in memory, and each pass sends them one minute later. The first half of the passes warms
 * the JVM up, so neither its start nor planning nor compiling is measured. State is on the heap, without checkpoints,
 * keys are integers, and the output is only summed. Flink also closes the last window, which Weir leaves open.
 */
public class StreamRate {
  private static long[] times;
  private static int[] meters, prices, quantities, phases;
  private static volatile long startNanoseconds;
  private static final AtomicLong endNanoseconds = new AtomicLong();
  private static final LongAdder rowCount = new LongAdder(), total = new LongAdder();

  public static void main(String[] arguments) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      var words = line.split(" ", 2);
      int passes = Integer.parseInt(words[0]);
      load();
      run(words[1], passes);
      double seconds = (endNanoseconds.get() - startNanoseconds) / 1e9 / (passes / 2);
      System.out.println("[" + seconds + ", " + rowCount.sumThenReset() + ", " + total.sumThenReset() + "]");
    }
  }

  private static void load() throws Exception {
    var rows = Files.readAllLines(Path.of("rows.csv")).stream().skip(1).map(line -> line.split(",")).toList();
    times = rows.stream().mapToLong(row -> Long.parseLong(row[0])).toArray();
    meters = rows.stream().mapToInt(row -> Integer.parseInt(row[1])).toArray();
    prices = rows.stream().mapToInt(row -> Integer.parseInt(row[3])).toArray();
    quantities = rows.stream().mapToInt(row -> Integer.parseInt(row[4])).toArray();
    phases = rows.stream().mapToInt(row -> Integer.parseInt(row[5])).toArray();
  }

  private static long processorNanoseconds() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }

  private static RowData reading(long number, int passes) throws InterruptedException {
    int pass = (int) (number / times.length), row = (int) (number % times.length);
    if (row == 0 && pass % (passes / 2) == 0) {
      // The halls arrive before the first row, and the warm-up ends before the clock starts.
      System.gc();
      Thread.sleep(1500);
      startNanoseconds = processorNanoseconds();
    }
    var time = TimestampData.fromEpochMillis(times[row] + pass * 60_000L);
    return GenericRowData.of(time, meters[row], prices[row], quantities[row], phases[row], pass);
  }

  private static void run(String query, int passes) throws Exception {
    var settings = new Configuration();
    var hosts = "rest.address rest.bind-address jobmanager.rpc.address jobmanager.bind-host taskmanager.host "
        + "taskmanager.bind-host";
    for (var key : hosts.split(" ")) settings.setString(key, "127.0.0.1");
    settings.setString("rest.bind-port", "0");
    settings.setString("pipeline.object-reuse", "true");
    settings.setString("taskmanager.memory.managed.size", "1g");
    // A second task for each operator takes more processor time for a row.
    var environment = StreamExecutionEnvironment.createLocalEnvironment(Integer.getInteger("tasks", 1), settings);
    var tables = StreamTableEnvironment.create(environment);
    var integer = new IntType();
    var type = RowType.of(
        new LogicalType[] {new TimestampType(3), integer, integer, integer, integer, integer},
        "ts meter price qty phase pass".split(" "));
    var readings = environment.fromSequence(0, (long) times.length * passes - 1).setParallelism(1)
        .map(number -> reading(number, passes), InternalTypeInfo.of(type)).setParallelism(1)
        .assignTimestampsAndWatermarks(WatermarkStrategy.<RowData>forMonotonousTimestamps()
            .withTimestampAssigner((row, unused) -> row.getTimestamp(0, 3).getMillisecond())).setParallelism(1);
    var schema = Schema.newBuilder().columnByExpression("arrival", "proctime()").watermark("ts", "source_watermark()");
    tables.createTemporaryView("readings", readings, schema.build());
    tables.executeSql("create temporary view bursts as select * from readings where mod(phase, 2) = 0");
    tables.createTemporaryView("numbers", environment.fromSequence(0, Arrays.stream(meters).max().orElseThrow()));
    var halls = tables.sqlQuery("select cast(f0 as int) meter, mod(f0, 50) hall, proctime() arrival from numbers");
    tables.createTemporarySystemFunction("halls", halls.createTemporalTableFunction($("arrival"), $("meter")));
    tables.toDataStream(tables.sqlQuery(query)).map(new Summing()).sinkTo(new DiscardingSink<>());
    environment.execute();
  }

  private static class Summing extends RichMapFunction<Row, Boolean> {
    @Override
    public Boolean map(Row row) {
      rowCount.increment();
      total.add(((Number) row.getField(0)).longValue());
      return true;
    }

    @Override
    public void close() {
      endNanoseconds.accumulateAndGet(processorNanoseconds(), Math::max);
    }
  }
}
