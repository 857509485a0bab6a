"""Writes small Parquet files with each encoding and codec into a folder, for `.ci/fuzz`."""

import sys
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq

COLUMNS = [
    (pa.array([True, None, False] * 4), ["RLE"]),
    (pa.array([1, None, -100] * 4, pa.int8()), ["DELTA_BINARY_PACKED"]),
    (pa.array([1, 2**60, 7] * 4, pa.timestamp("ns", "+08:00")), ["DELTA_BINARY_PACKED"]),
    (pa.array([0.5, None, 2.0] * 4), ["BYTE_STREAM_SPLIT"]),
    (pa.array(["ab", None, "abé", ""] * 3), ["DELTA_LENGTH_BYTE_ARRAY", "DELTA_BYTE_ARRAY"]),
    (pa.array([Decimal("-1.25"), None] * 6), ["DELTA_BYTE_ARRAY", "BYTE_STREAM_SPLIT"]),
    (pa.array([[1, None], [], None] * 4), []),
    (pa.array([{"a": ["x"]}, None] * 6), []),
]
CODECS = ["none", "snappy", "none", "gzip", "none", "zstd", "none", "lz4", "none"]

count = 0
for values, encodings in COLUMNS:
    for encoding in [None, "PLAIN", *encodings]:
        for version in ("1.0", "2.0"):
            pq.write_table(
                pa.table({"id": range(len(values)), "v": values}),
                f"{sys.argv[1]}/seed_{count}",
                compression=CODECS[count % len(CODECS)],
                data_page_version=version,
                use_dictionary=encoding is None,
                column_encoding=encoding and {"v": encoding},
                use_deprecated_int96_timestamps=encoding == "PLAIN",
                row_group_size=8,
                store_schema=count % 4 == 0,
            )
            count += 1
