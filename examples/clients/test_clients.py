"""Run with `pip install pytest dolphindb taospy` and `pytest examples/clients`."""

import dolphindb
import pandas as pd
import taosrest


def test_volume_by_symbol(weir):
    session = dolphindb.Session("127.0.0.1", weir["wire"], "admin", "123456")
    session.upload({"trades": pd.DataFrame({"sym": ["A", "B", "A"], "qty": [100, 50, 200]})})
    volumes = session.run("select sum(qty) as volume from trades group by sym order by sym")
    assert volumes.volume.tolist() == [300, 50]


def test_peak_voltage(weir):
    connection = taosrest.connect(url=f"http://127.0.0.1:{weir['rest']}", database="power")
    connection.execute("create database power")
    connection.execute("create table meter (ts timestamp, voltage int)")
    connection.execute("insert into meter values ('2024-05-01 08:00:00', 220) ('2024-05-01 08:00:10', 231)")
    assert connection.query("select max(voltage) from meter").data == [[231]]
