"""Proves that the crash log's takeover keeps every decided entry, and that the ring gives up no only copy.

It holds for any number of replicas, memories, terms and entries, and for any ring and window. A machine has a replica
and a memory. A term stands for its leader, so a restart is just another term. docs/PROOFS.md says what the model leaves
out.
"""

from z3 import BoolSort, BoolVal, Consts, DeclareSort, Int, Ints, IntSort, Not

from prover import Proof, State, assign, both, either, every, function, insert, relation, rule, when

Machine, Majority, Batch = (DeclareSort(name) for name in "Machine Majority Batch".split())
Number, Flag = IntSort(), BoolSort()

# Those with a digit are the parameters of steps. The invariant must not bind them.
m, m1 = Consts("m m1", Machine)
q, w, q1 = Consts("q w q1", Majority)
v, v1 = Consts("v v1", Batch)
b, a, i, j, b1, a1, i1, j1 = Ints("b a i j b1 a1 i1 j1")

member = relation("member", Machine, Majority)
shared = function("shared", Majority, Majority, Machine)
ring, window = Int("ring"), Int("window")

FACTS = dict(
    sizes=both(window >= 1, ring >= 2 * window),
    majorities=every([q, w], both(member(shared(q, w), q), member(shared(q, w), w))),
)

SHAPE = dict(
    # At a memory, for a term:
    asked=(Machine, Number, Flag),  # it has acquired the permission, once
    owner=(Machine, Number),
    read=(Machine, Number, Flag),  # it has read promises and ring
    early=(Machine, Number, Flag),  # it has done so before it began to lead
    promised=(Machine, Number, Flag),  # it has completed the takeover
    start=(Machine, Number, Number),  # the start index of its newest promise
    wrote=(Machine, Number, Number, Flag),  # it has written the entry with that index
    found=(Machine, Number, Number, Number, Flag),  # its read has shown the entry (term, index), or a newer copy
    # For a term:
    known=(Number, Number),  # the last entry that it knew to be decided at its takeover
    leads=(Number, Flag),
    ledAt=(Number, Majority),
    proposed=(Number, Number, Flag),
    batch=(Number, Number, Batch),
    adopted=(Number, Number, Number),  # the term whose batch it has adopted for that index; 0 for none
    decided=(Number, Number, Flag),
    decidedAt=(Number, Number, Majority),
    # For an index:
    gone=(Machine, Number, Flag),  # a later entry has taken its position
    goneBy=(Machine, Number, Number),
    goneFor=(Machine, Number, Number),
    stores=(Machine, Number, Flag),  # the replica's store has it
    kept=(Number, Flag),  # so have the stores of a majority
    keptAt=(Number, Majority),
)
now = State(**{name: function(name, *sorts) for name, sorts in SHAPE.items()})


def is_adopted(s, term, index, source, batch):
    """The batch is that of the highest term that the takeover has found for this index, or any if it found none."""
    shows = both(member(m, s.ledAt(term)), s.found(m, term, a, index))
    return both(
        0 <= source,
        source < term,
        when(source > 0, both(s.proposed(source, index), batch == s.batch(source, index))),
        every([m, a], shows, rule("ADOPT_LOWEST", a <= source, source > 0)),
    )


def invariant(s):
    return dict(
        order=every(
            [m, b],
            both(
                when(either(s.promised(m, b), s.early(m, b)), s.read(m, b)),
                when(s.read(m, b), both(rule("READ_BEFORE_PERMISSION", s.asked(m, b)), b > 0)),
                when(s.owner(m) == b, b > 0, s.asked(m, b)),
            ),
        ),
        # While a term that has read has the permission, no higher one has taken over.
        highest=every([m, b, a], s.owner(m) == b, s.read(m, b), s.promised(m, a), a <= b),
        written=every([m, b, i], s.wrote(m, b, i), both(s.promised(m, b), s.proposed(b, i))),
        # A term leaves no hole of a window's size after its start index.
        dense=every([m, b, i, j], s.wrote(m, b, i), s.start(m, b) <= j, j <= i - window, s.wrote(m, b, j)),
        gone=every(
            [m, i],
            s.gone(m, i),
            both(s.wrote(m, s.goneBy(m, i), s.goneFor(m, i)), s.goneFor(m, i) >= i + ring, s.kept(i)),
        ),
        # The read has shown every entry of an earlier term after the known ones, and none was written later.
        found=every(
            [m, b, a, i],
            s.early(m, b),
            either(s.owner(m) == b, s.promised(m, b)),
            s.wrote(m, a, i),
            a < b,
            i > s.known(b),
            s.found(m, b, a, i),
        ),
        leads=every([b, m], s.leads(b), member(m, s.ledAt(b)), both(s.promised(m, b), s.early(m, b))),
        proposed=every(
            [b, i],
            s.proposed(b, i),
            both(b > 0, s.leads(b), i > s.known(b), is_adopted(s, b, i, s.adopted(b, i), s.batch(b, i))),
        ),
        decided=every([b, i, m], s.decided(b, i), member(m, s.decidedAt(b, i)), s.wrote(m, b, i)),
        kept=every([i, m], s.kept(i), member(m, s.keptAt(i)), s.stores(m, i)),
    )


def steps(s):
    known = s.known(b1)
    has_permission = s.owner(m1) == b1
    return {
        "a term acquires a permission": (
            both(b1 > 0, Not(s.asked(m1, b1))),
            s.but(asked=insert(s.asked, m1, b1), owner=assign(s.owner, (m1,), b1)),
        ),
        # It reads the ring up to index i1. That ends a window of missing entries, after the highest start index.
        "a term reads a memory": (
            both(
                b1 > 0,
                Not(s.read(m1, b1)),
                rule("READ_BEFORE_PERMISSION", has_permission),
                rule("IGNORE_HIGHER_PROPOSAL", every([a], s.promised(m1, a), a < b1)),
                # A term that leads already adopts nothing from a slow memory.
                rule("OVERLOOK_BEING_BEHIND", every([a, i], Not(s.leads(b1)), s.wrote(m1, a, i), i < known + 1 + ring - window)),
                rule("STOP_IN_GAPS", every([a], s.promised(m1, a), s.start(m1, a) <= i1 - window + 1)),
                every([a, i], s.wrote(m1, a, i), rule("STOP_AT_FIRST_HOLE", i > i1 - window, i == i1), i <= i1, False),
            ),
            s.but(
                read=insert(s.read, m1, b1),
                early=assign(s.early, (m1, b1), Not(s.leads(b1))),
                found=lambda at, term, earlier, index: either(
                    both(Not(both(at == m1, term == b1)), s.found(at, term, earlier, index)),
                    both(at == m1, term == b1, s.wrote(m1, earlier, index), index <= i1, Not(s.gone(m1, index))),
                ),
            ),
        ),
        # The first promise ends the takeover. A later one skips entries at a slow memory.
        "a term promises": (
            both(s.read(m1, b1), has_permission, when(s.promised(m1, b1), i1 >= s.start(m1, b1))),
            s.but(promised=insert(s.promised, m1, b1), start=assign(s.start, (m1, b1), i1)),
        ),
        "a term begins to lead": (
            both(Not(s.leads(b1)), every([m], member(m, q1), both(s.promised(m, b1), s.early(m, b1)))),
            s.but(leads=insert(s.leads, b1), ledAt=assign(s.ledAt, (b1,), q1)),
        ),
        "a term proposes": (
            both(b1 > 0, s.leads(b1), i1 > known, Not(s.proposed(b1, i1)), is_adopted(s, b1, i1, a1, v1)),
            s.but(
                proposed=insert(s.proposed, b1, i1),
                batch=assign(s.batch, (b1, i1), v1),
                adopted=assign(s.adopted, (b1, i1), a1),
            ),
        ),
        "an entry is written": (
            both(
                s.proposed(b1, i1),
                s.promised(m1, b1),
                has_permission,
                rule("HIDE_GAPS", every([j], s.start(m1, b1) <= j, j <= i1 - rule("WIDE_WINDOW", window, window + 1), s.wrote(m1, b1, j))),
            ),
            s.but(wrote=insert(s.wrote, m1, b1, i1)),
        ),
        # That write destroys entry j1, which had the same position.
        "an entry is overwritten": (
            both(s.wrote(m1, b1, i1), j1 <= i1 - ring, rule("REUSE_KEPT_BY_ONE", s.kept(j1), s.stores(m1, j1))),
            s.but(
                gone=insert(s.gone, m1, j1), goneBy=assign(s.goneBy, (m1, j1), b1), goneFor=assign(s.goneFor, (m1, j1), i1)
            ),
        ),
        "an entry is decided": (
            every([m], member(m, q1), rule("DECIDE_ON_MINORITY", True, m == m1), s.wrote(m, b1, i1)),
            s.but(decided=insert(s.decided, b1, i1), decidedAt=assign(s.decidedAt, (b1, i1), q1)),
        ),
        "a replica stores an entry": (s.decided(b1, i1), s.but(stores=insert(s.stores, m1, i1))),
        "the leader learns of the stores": (
            every([m], member(m, q1), s.stores(m, i1)),
            s.but(kept=insert(s.kept, i1), keptAt=assign(s.keptAt, (i1,), q1)),
        ),
    }


proof = Proof(FACTS, now, invariant)
lemma = proof.lemma


def follows(term):
    return every([a, i], now.decided(a, i), a <= term, now.proposed(term, i), now.batch(term, i) == now.batch(a, i))


witness = shared(now.ledAt(b), now.decidedAt(a, i))
lemma(
    "adopts",
    [a, b, i],
    when(
        now.decided(a, i),
        a < b,
        now.proposed(b, i),
        both(a <= now.adopted(b, i), now.adopted(b, i) < b, now.proposed(now.adopted(b, i), i), now.batch(b, i) == now.batch(now.adopted(b, i), i)),
    ),
    ("majorities", now.ledAt(b), now.decidedAt(a, i)),
    ("found", witness, b, a, i),
    "order written leads proposed decided",
)
proof.induction("follows", b, follows, "adopts proposed")
lemma(
    "was_proposed",
    [b, i],
    when(now.decided(b, i), both(b > 0, now.proposed(b, i))),
    ("majorities", now.decidedAt(b, i), now.decidedAt(b, i)),
    "decided written proposed",
)
# THE PROMISE OF COMMANDS.
lemma(
    "agreement",
    [a, b, i],
    when(now.decided(a, i), now.decided(b, i), now.batch(a, i) == now.batch(b, i)),
    ("follows", a),
    ("follows", b),
    "was_proposed",
)
# THE PROMISE OF LOSSES: any majority of the machines has a decided entry, in a ring or in a store.
in_ring, in_store = shared(q, now.decidedAt(b, i)), shared(q, now.keptAt(i))
lemma(
    "survival",
    [b, i, q],
    when(
        now.decided(b, i),
        either(
            both(member(in_ring, q), now.wrote(in_ring, b, i), Not(now.gone(in_ring, i))),
            both(member(in_store, q), now.stores(in_store, i)),
        ),
    ),
    "majorities decided gone kept",
)

# An entry after the end of a read would have left one in its last window.
lemma(
    "last_window",
    [m1, a, i],
    when(now.wrote(m1, a, i), now.start(m1, a) <= i1 - window + 1, i > i1, now.wrote(m1, a, i1 - window + 1)),
    ("dense", m1, a, i, i1 - window + 1),
)


def needs(step, part):
    return ["sizes", "order highest written gone dense leads proposed last_window"]


nothing = {name: (lambda *given: BoolVal(False)) for name, sorts in SHAPE.items() if sorts[-1] == Flag}
proof.inductive(now.but(**nothing).but(owner=lambda at: 0), steps, needs)
