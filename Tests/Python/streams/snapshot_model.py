"""A plain model of the rules by which orders meet snapshots, as docs/reference/backtests.md states them.

Prices are in cents, times in milliseconds, and ratios are exact fractions.
"""

from collections import Counter
from dataclasses import dataclass, field
from fractions import Fraction

BUY, SELL = 1, -1
Levels = list[tuple[int, int]]


@dataclass
class Snapshot:
    symbol: str
    time: int
    last: int
    # By side: the levels of the book, and the volume that this side has traded.
    book: dict[int, Levels]
    volume: dict[int, int]
    trades: Levels


@dataclass
class Order:
    id: int
    symbol: str
    time: int
    # 5 is a limit order. The others are Shenzhen's market orders.
    type: int
    side: int
    limit: int | None
    open: int
    has_arrived: bool = False
    ahead: int = 0
    cancel_time: int | None = None

    def accepts(self, price: int) -> bool:
        return self.limit is None or self.side * price <= self.side * self.limit


@dataclass
class Model:
    uses_trades: bool
    book_ratio: Fraction
    volume_ratio: Fraction
    depth: int
    latency: int
    lot: int
    orders: list[Order] = field(default_factory=list)
    # The id, the time, the price and the quantity.
    fills: list[tuple[int, int, int, int]] = field(default_factory=list)
    latest: dict[str, Snapshot] = field(default_factory=dict)
    taken: dict[str, Counter[tuple[str, int, int]]] = field(default_factory=dict)

    def quote(self, snapshot: Snapshot) -> None:
        self.latest[snapshot.symbol] = snapshot
        self.taken[snapshot.symbol] = Counter()
        own = [order for order in self.orders if order.symbol == snapshot.symbol and order.open]
        for order in own:
            if order.has_arrived:
                self.advance(order)
        resting = [order for order in own if order.has_arrived and order.open]
        for order in sorted(resting, key=lambda order: (-order.side, -order.side * (order.limit or 0), order.id)):
            self.rest(order, snapshot)
        for order in own:
            self.advance(order)

    def submit(self, order: Order) -> None:
        self.orders.append(order)
        self.advance(order)

    def cancel(self, symbol: str, time: int) -> None:
        for order in self.orders:
            if order.symbol == symbol and order.open and order.cancel_time is None:
                order.cancel_time = time
                self.advance(order)

    def end_day(self) -> None:
        for order in self.orders:
            order.open = 0

    def advance(self, order: Order) -> None:
        snapshot = self.latest[order.symbol]

        def is_due(sent: int) -> bool:
            return self.latency == 0 or snapshot.time > sent + self.latency

        if order.open and not order.has_arrived and is_due(order.time):
            self.arrive(order, snapshot)
        if order.cancel_time is not None and is_due(order.cancel_time):
            order.open = 0

    def arrive(self, order: Order, snapshot: Snapshot) -> None:
        order.has_arrived = True
        if order.type in (2, 3):
            order.limit = snapshot.book[order.side if order.type == 2 else -order.side][0][0]
        before = (order.open, len(self.fills), self.taken[order.symbol].copy())
        self.walk(order, snapshot, min(5, self.depth) if order.type == 0 else self.depth, None)
        if order.type == 4 and order.open:
            del self.fills[before[1] :]
            self.taken[order.symbol] = before[2]
        if order.type in (0, 1, 4):
            order.open = 0
        order.ahead = dict(snapshot.book[order.side]).get(order.limit or 0, 0)

    def rest(self, order: Order, snapshot: Snapshot) -> None:
        assert order.limit is not None
        if self.uses_trades:
            trades, ratio = snapshot.trades, Fraction(1)
        else:
            trades, ratio = [(snapshot.last, snapshot.volume[-order.side])], self.volume_ratio
            if order.accepts(snapshot.last) and snapshot.last != order.limit and any(snapshot.volume.values()):
                order.ahead = 0
        for index, (price, quantity) in enumerate(trades):
            if order.accepts(price):
                passed = min(order.ahead, quantity)
                order.ahead -= passed
                self.take(order, ("trade", order.side, index), (quantity - passed) * ratio, order.limit)
        self.walk(order, snapshot, self.depth, order.limit)
        own = snapshot.book[order.side]
        if self.uses_trades and order.accepts(own[-1][0]):
            order.ahead = min(order.ahead, dict(own).get(order.limit, 0))

    def walk(self, order: Order, snapshot: Snapshot, depth: int, own_price: int | None) -> None:
        for index, (price, quantity) in enumerate(snapshot.book[-order.side][:depth]):
            if order.accepts(price):
                self.take(order, ("level", order.side, index), quantity * self.book_ratio, own_price or price)

    def take(self, order: Order, source: tuple[str, int, int], share: Fraction, price: int) -> None:
        room = max(0, int(share) - self.taken[order.symbol][source])
        quantity = order.open if room >= order.open else room // self.lot * self.lot
        if quantity:
            order.open -= quantity
            self.taken[order.symbol][source] += quantity
            self.fills.append((order.id, self.latest[order.symbol].time, price, quantity))
