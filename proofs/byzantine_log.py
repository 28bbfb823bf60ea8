"""Proves that the Byzantine log's correct replicas agree, and that a read misses no applied entry.

It holds for any number of replicas, memories, epochs and entries. Replicas and memories may lie, replicas may restart
without a disk, and memories may restart empty. docs/PROOFS.md says what the model leaves out.

Only correct replicas and memories have a state: a liar has signed everything, and a lying memory confirms and shows
anything. A memory is one incarnation. The invariant records why each step was allowed; those reasons stay true because
of the fence. Agreement then follows by induction over the epochs.
"""

from z3 import BoolSort, BoolVal, Const, Consts, DeclareSort, If, Int, Ints, IntSort, IntVal, Not

from prover import Proof, State, assign, both, either, every, function, insert, relation, rule, when

Replica, Memory, Seat, Quorum, Roster, History, Reading, Report, Beginning = (
    DeclareSort(name) for name in "Replica Memory Seat Quorum Roster History Reading Report Beginning".split()
)
Number = IntSort()

# Those with a digit are the parameters of steps. The invariant must not bind them.
r, r1 = Consts("r r1", Replica)
m, m1, m2 = Consts("m m1 m2", Memory)
q, q1, q2 = Consts("q q1 q2", Quorum)
h, g, n, h1, h2 = Consts("h g n h1 h2", History)
e, x, p, k, e1, k1, s1 = Ints("e x p k e1 k1 s1")
roster = Const("roster", Roster)
reading, reading1 = Consts("reading reading1", Reading)
report, report1 = Consts("report report1", Report)
beginning1 = Const("beginning1", Beginning)

# ---- What never changes.

liar, lies = relation("liar", Replica), relation("lies", Memory)
active = relation("active", Replica, Number)
leader = function("leader", Number, Replica)
honest = function("honest", Number, Replica)  # one of the f + 1 actives that is correct

prefix, length = relation("prefix", History, History), function("length", History, Number)
cut = function("cut", History, Number, History)
empty = Const("empty", History)
ring_size, entries_max = Int("ring"), Int("entriesMax")

seat = function("seat", Memory, Seat)
member = relation("member", Memory, Quorum)
shared = function("shared", Quorum, Quorum, Memory)
other = function("other", Quorum, Quorum, Memory)
names, counts = relation("names", Roster, Memory), relation("counts", Roster, Memory)  # an announced one is only named
since = function("since", Roster, Number)
first_roster = Const("firstRoster", Roster)


def attributes(sort, **sorts):
    return State(**{name: function(f"{sort}.{name}", sort, of) for name, of in sorts.items()})


# A read of the marks in an epoch. It counts a quorum by the roster of the certificate (seen, seenAt). The highest
# certificate that it finds is (epoch of, head), and the newest checkpoint is `stable`.
Read = attributes(Reading, epoch=Number, quorum=Quorum, seen=Number, seenAt=History, of=Number, head=History, stable=Number)
# A correct replica's report: a reading, and the tail that it has found in the ring at another quorum.
Told = attributes(Report, reading=Reading, tail=History, quorum=Quorum)
# A signer's own reading, the one report of f + 1 that is surely correct, the highest certificate of all reports, the
# history and roster that it signs, and an epoch in which its mark was at a quorum.
Begin = attributes(
    Beginning, own=Reading, report=Report, base=Number, head=History, start=History, roster=Roster, committed=Number
)


def agree(a, b):
    return either(prefix(a, b), prefix(b, a))


def good(memory, quorum):
    return both(member(memory, quorum), Not(lies(memory)))


def signs_in(replica, epoch):
    return both(active(replica, epoch), Not(liar(replica)))


FACTS = dict(
    histories=both(
        every([h], both(prefix(h, h), prefix(empty, h), length(h) >= 0)),
        length(empty) == 0,
        every([h, g, n], prefix(h, g), prefix(g, n), prefix(h, n)),
        every([h, g, n], prefix(h, n), prefix(g, n), length(h) <= length(g), prefix(h, g)),
        every([h, g], prefix(h, g), both(length(h) <= length(g), when(length(h) == length(g), h == g))),
    ),
    cut=every([h, k], 0 <= k, k <= length(h), both(prefix(cut(h, k), h), length(cut(h, k)) == k)),
    actives=every([e], both(active(leader(e), e), signs_in(honest(e), e))),
    # With m ≥ 3b + 1 seats and quorums of ⌈(m + b + 1) / 2⌉, two quorums share a seat that does not lie.
    quorums=every(
        [q, q2],
        both(good(shared(q, q2), q), good(other(q, q2), q2), seat(shared(q, q2)) == seat(other(q, q2))),
    ),
    rosters=both(
        every([roster, m], counts(roster, m), names(roster, m)),
        every([roster, m, m2], names(roster, m), names(roster, m2), seat(m) == seat(m2), m == m2),
    ),
)

# ---- The state.

Flag = BoolSort()
SHAPE = dict(
    epoch=(Memory, Number),
    covers=(Memory, Number, History, Flag),  # it has had a mark of that epoch for this history or a longer one
    proves=(Memory, Number, Number, Flag),  # such a mark has proven this checkpoint or a later one
    ring=(Memory, Number, History, Flag),  # it has had the last entry of this history, from that epoch
    gone=(Memory, Number, History, Flag),  # that entry is overwritten or torn
    goneIn=(Memory, Number, History, Number),
    # The same three at a quorum, with that quorum.
    marked=(Number, History, Flag),
    markedAt=(Number, History, Quorum),
    proven=(Number, Number, Flag),
    provenAt=(Number, Number, Quorum),
    stored=(Number, History, Flag),
    storedAt=(Number, History, Quorum),
    read=(Reading, Flag),
    told=(Report, Flag),
    began=(Replica, Number, Flag),  # in any run
    how=(Replica, Number, Beginning),
    signed=(Replica, Number, History, Flag),
    last=(Replica, Number, History),
    signs=(Replica, Number, Flag),  # this run has begun the epoch
    knows=(Replica, Flag),  # this run has found an epoch above which it may sign
    floor=(Replica, Number),
    before=(Replica, Memory, Number),  # the memory's epoch at the replica's restart
    certified=(Number, History, Flag),
    written=(Number, History, Flag),  # by a correct leader, with the marks and the checkpoint that allowed it
    writtenAfter=(Number, History, History),
    writtenWithin=(Number, History, Number),
    alone=(Number, History, Flag),  # decided by the leader alone
    applied=(History, Flag),  # by a correct replica, as a part of this decision
    appliedIn=(History, Number),
    appliedOf=(History, History),
    # A read: its epoch, the index that it will wait for, and the longest history that was applied when it began.
    looks=(Replica, Flag),
    lookIn=(Replica, Number),
    reach=(Replica, Number),
    due=(Replica, History),
    hidden=(Replica, History),  # a marked history beyond the reach, which the ring did not show
    answers=(Replica, Flag),
)
now = State(**{name: function(name, *sorts) for name, sorts in SHAPE.items()})


def has_begun(s, epoch):
    return s.began(honest(epoch), epoch)


def start(s, epoch):
    return Begin.start(s.how(honest(epoch), epoch))


def roster_of(s, epoch):
    return If(epoch == 0, first_roster, Begin.roster(s.how(honest(epoch), epoch)))


def committed(s, epoch):
    return s.marked(epoch, empty)


def chosen(s, epoch, history):
    return either(s.marked(epoch, history), s.alone(epoch, history))


def at_quorum(s, quorum, epoch, holds):
    """The quorum's correct memories count in that epoch's roster, and something holds at them."""
    return every([m], good(m, quorum), both(counts(roster_of(s, epoch), m), holds(m)))


def counted(s, quorum, epoch):
    return at_quorum(s, quorum, epoch, lambda memory: True)


def is_tail(s, epoch, head, tail):
    """The leader of that epoch has signed entries from a certified history up to the tail."""
    return both(
        prefix(head, tail),
        either(tail == head, both(epoch > 0, either(liar(leader(epoch)), s.signed(leader(epoch), epoch, tail)))),
    )


def is_signed_by_all(s, epoch, history):
    return both(
        epoch > 0,
        has_begun(s, epoch),
        every(
            [r],
            signs_in(r, epoch),
            both(s.began(r, epoch), prefix(history, s.last(r, epoch)), prefix(start(s, epoch), s.last(r, epoch))),
        ),
    )


def is_reading(s, it):
    epoch, quorum, of = Read.epoch(it), Read.quorum(it), Read.of(it)
    shows = rule("READ_AT_A_MINORITY", good(m, quorum), both(good(m, quorum), m == m1))
    return both(
        0 <= of,
        of <= Read.seen(it),
        Read.seen(it) < epoch,
        s.certified(of, Read.head(it)),
        s.certified(Read.seen(it), Read.seenAt(it)),
        rule("READ_THE_EMPTIED", counted(s, quorum, Read.seen(it))),
        rule("READ_IN_ANY_EPOCH", every([m], good(m, quorum), s.epoch(m) >= epoch)),
        every(
            [m, x, h],
            shows,
            x < epoch,
            s.covers(m, x, h),
            either(x < of, both(x == of, length(h) <= length(Read.head(it)))),
        ),
        every([m, x, k], shows, x < epoch, s.proves(m, x, k), k <= Read.stable(it)),
    )


def is_report(s, it, is_hidden):
    """The tail ends where the ring has no next entry, or where no leader may have decided one alone."""
    read, tail, quorum = Told.reading(it), Told.tail(it), Told.quorum(it)
    return both(
        s.read(read),
        is_tail(s, Read.of(read), Read.head(read), tail),
        at_quorum(s, quorum, Read.seen(read), lambda memory: s.epoch(memory) >= Read.epoch(read)),
        either(
            length(tail) >= length(Read.head(read)) + ring_size,
            length(tail) >= Read.stable(read) + entries_max,
            every(
                [m, n],
                good(m, quorum),
                s.ring(m, Read.of(read), n),
                prefix(tail, n),
                length(n) == length(tail) + 1,
                is_hidden(m, Read.of(read), n),
            ),
        ),
    )


def is_beginning(s, epoch, it):
    told, base, head, history = Begin.report(it), Begin.base(it), Begin.head(it), Begin.start(it)
    read = Told.reading(told)
    old, new = roster_of(s, base), Begin.roster(it)
    is_committed = both(committed(s, Begin.committed(it)), since(old) <= Begin.committed(it), Begin.committed(it) < epoch)
    return both(
        s.read(Begin.own(it)),
        Read.epoch(Begin.own(it)) == epoch,
        rule("BEGIN_WITH_FEWER_INPUTS", s.told(told)),
        Read.epoch(read) == epoch,
        s.certified(base, head),
        base < epoch,
        is_tail(s, base, head, history),
        rule("PREFER_THE_LONGEST", Read.of(read) <= base),
        when(Read.of(read) == base, length(Read.head(read)) <= length(head)),
        rule(
            "FORGET_THE_TAIL",
            when(Read.of(read) == base, prefix(head, Told.tail(told)), length(Told.tail(told)) <= length(history)),
        ),
        either(new == old, since(new) == epoch),
        every(
            [m],
            counts(new, m),
            either(counts(old, m), both(rule("ADMIT_UNANNOUNCED", names(old, m)), rule("ADMIT_UNCOMMITTED", is_committed))),
        ),
    )


def may_write(s, epoch, history, after, stable):
    return both(
        Not(liar(leader(epoch))),
        s.signed(leader(epoch), epoch, history),
        rule("WRITE_BEFORE_MARKING", s.marked(epoch, after)),
        rule("OVERWRITE_UNCOVERED", length(history) <= length(after) + ring_size),
        rule("APPEND_BEFORE_MARKING_CHECKPOINTS", s.proven(epoch, stable)),
        length(history) <= stable + entries_max,
    )


def invariant(s):
    def was_gone(it):
        return lambda memory, of, entry: both(s.gone(memory, of, entry), s.goneIn(memory, of, entry) < Read.epoch(Told.reading(it)))

    return dict(
        one_chain=every(
            [r, e, h],
            s.signed(r, e, h),
            both(s.began(r, e), prefix(Begin.start(s.how(r, e)), h), prefix(h, s.last(r, e))),
        ),
        last=every([r, e], s.began(r, e), both(e > 0, s.signed(r, e, s.last(r, e)))),
        runs=every([r, e], s.signs(r, e), both(s.knows(r), s.began(r, e))),
        remembers=every([r, e], s.began(r, e), s.knows(r), either(s.signs(r, e), e <= s.floor(r))),
        restarted=every(
            [r, e, m], s.began(r, e), Not(s.knows(r)), good(m, Read.quorum(Begin.own(s.how(r, e)))), s.before(r, m) >= e
        ),
        certificates=every(
            [e, h],
            s.certified(e, h),
            both(e >= 0, If(e == 0, h == empty, every([r], signs_in(r, e), s.signed(r, e, h)))),
        ),
        marks=every([m, e, h], s.covers(m, e, h), both(s.epoch(m) >= e, is_signed_by_all(s, e, h))),
        marks_closed=every([m, e, h, g], s.covers(m, e, g), prefix(h, g), s.covers(m, e, h)),
        marked=every(
            [e, h],
            s.marked(e, h),
            both(is_signed_by_all(s, e, h), at_quorum(s, s.markedAt(e, h), e, lambda at: s.covers(at, e, h))),
        ),
        marked_closed=every([e, h, g], s.marked(e, g), prefix(h, g), s.marked(e, h)),
        proven=every(
            [e, k], s.proven(e, k), both(committed(s, e), at_quorum(s, s.provenAt(e, k), e, lambda at: s.proves(at, e, k)))
        ),
        written=every([e, h], s.written(e, h), may_write(s, e, h, s.writtenAfter(e, h), s.writtenWithin(e, h))),
        stored=every(
            [e, h],
            s.stored(e, h),
            both(s.written(e, h), committed(s, e), at_quorum(s, s.storedAt(e, h), e, lambda at: s.ring(at, e, h))),
        ),
        gone=every(
            [m, e, h],
            s.gone(m, e, h),
            both(
                e <= s.goneIn(m, e, h),
                s.goneIn(m, e, h) <= s.epoch(m),
                s.marked(s.goneIn(m, e, h), If(s.goneIn(m, e, h) == e, h, empty)),
            ),
        ),
        alone=every([e, h, n], s.alone(e, h), prefix(n, h), both(s.stored(e, h), either(s.stored(e, n), s.marked(e, n)))),
        readings=every([reading], s.read(reading), is_reading(s, reading)),
        reports=every([report], s.told(report), is_report(s, report, was_gone(report))),
        beginnings=every([r, e], s.began(r, e), is_beginning(s, e, s.how(r, e))),
        applied=every([h], s.applied(h), both(prefix(h, s.appliedOf(h)), chosen(s, s.appliedIn(h), s.appliedOf(h)))),
        looks=every(
            [r],
            s.looks(r),
            both(
                s.lookIn(r) > 0,
                has_begun(s, s.lookIn(r)),
                either(
                    length(s.due(r)) <= s.reach(r),
                    length(start(s, s.lookIn(r))) > s.reach(r),
                    both(s.marked(s.lookIn(r), s.hidden(r)), length(s.hidden(r)) > s.reach(r)),
                ),
            ),
        ),
        # THE PROMISE OF READS.
        answers=every([r], s.answers(r), length(s.due(r)) <= s.reach(r)),
    )


def steps(s):
    def for_prefixes(old, at, value):
        return lambda *given: If(
            both(*[a == b for a, b in zip(given, at)], prefix(given[-1], h1)), value(*given), old(*given)
        )

    def sign(history):
        return dict(signed=insert(s.signed, r1, e1, history), last=assign(s.last, (r1, e1), history))

    accepts = rule("WRITE_IN_ANY_EPOCH", s.epoch(m1) == e1, s.epoch(m1) >= e1)

    def confirms(holds):
        every_one = at_quorum(s, q1, e1, holds)
        return rule("WRITE_TO_THE_EMPTIED", every_one, every([m], good(m, q1), holds(m)))

    def shows_no_mark_after(quorum, epoch):
        return both(counted(s, quorum, epoch), every([m, x], good(m, quorum), x > epoch, Not(s.covers(m, x, empty))))

    look = s.lookIn(r1)
    return {
        # Safety must not depend on the wishes, so any will do.
        "a memory raises its epoch": (e1 >= s.epoch(m1), s.but(epoch=assign(s.epoch, (m1,), e1))),
        "a replica reads the marks": (is_reading(s, reading1), s.but(read=insert(s.read, reading1))),
        # A report after the epoch's first certificate is of no use, and no step.
        "a replica reports": (
            both(
                is_report(s, report1, s.gone),
                every([m], good(m, Told.quorum(report1)), s.epoch(m) == Read.epoch(Told.reading(report1))),
                Not(committed(s, Read.epoch(Told.reading(report1)))),
            ),
            s.but(told=insert(s.told, report1)),
        ),
        "an active begins": (
            both(
                signs_in(r1, e1),
                s.knows(r1),
                Not(s.signs(r1, e1)),
                rule("SIGN_AGAIN", e1 > s.floor(r1)),
                is_beginning(s, e1, beginning1),
            ),
            s.but(
                began=insert(s.began, r1, e1),
                signs=insert(s.signs, r1, e1),
                how=assign(s.how, (r1, e1), beginning1),
                **sign(Begin.start(beginning1)),
            ),
        ),
        "an active signs": (both(s.signs(r1, e1), prefix(s.last(r1, e1), h1)), s.but(**sign(h1))),
        "a certificate is made": (
            both(
                e1 > 0,
                every(
                    [r],
                    signs_in(r, e1),
                    rule("CERTIFY_WITHOUT_ONE", True, r != r1),
                    rule("CERTIFY_PREFIXES", s.signed(r, e1, h1), both(s.began(r, e1), prefix(h1, s.last(r, e1)))),
                ),
            ),
            s.but(certified=insert(s.certified, e1, h1)),
        ),
        "a mark is written": (
            both(e1 > 0, s.certified(e1, h1), accepts),
            s.but(
                covers=for_prefixes(s.covers, (m1, e1), lambda *given: True),
                proves=lambda at, epoch, index: either(s.proves(at, epoch, index), both(at == m1, epoch == e1, index <= k1)),
            ),
        ),
        "marks reach a quorum": (
            confirms(lambda at: s.covers(at, e1, h1)),
            s.but(
                marked=for_prefixes(s.marked, (e1,), lambda *given: True),
                markedAt=for_prefixes(s.markedAt, (e1,), lambda *given: q1),
            ),
        ),
        "a checkpoint reaches a quorum": (
            both(committed(s, e1), confirms(lambda at: s.proves(at, e1, k1))),
            s.but(proven=insert(s.proven, e1, k1), provenAt=assign(s.provenAt, (e1, k1), q1)),
        ),
        "the leader appends": (
            may_write(s, e1, h1, h2, k1),
            s.but(
                written=insert(s.written, e1, h1),
                writtenAfter=assign(s.writtenAfter, (e1, h1), h2),
                writtenWithin=assign(s.writtenWithin, (e1, h1), k1),
            ),
        ),
        "an entry is written": (both(s.written(e1, h1), accepts), s.but(ring=insert(s.ring, m1, e1, h1))),
        # The write of epoch e1 destroys entry h1 of epoch s1. `may_write` gives the marks that it needs.
        "an entry is overwritten": (
            both(Not(s.gone(m1, s1, h1)), s1 <= e1, s.epoch(m1) == e1, s.marked(e1, If(s1 == e1, h1, empty))),
            s.but(gone=insert(s.gone, m1, s1, h1), goneIn=assign(s.goneIn, (m1, s1, h1), e1)),
        ),
        "an entry reaches a quorum": (
            both(s.written(e1, h1), confirms(lambda at: s.ring(at, e1, h1))),
            s.but(stored=insert(s.stored, e1, h1), storedAt=assign(s.storedAt, (e1, h1), q1)),
        ),
        "the leader decides alone": (
            both(
                s.stored(e1, h1),
                prefix(h2, h1),
                length(h1) == length(h2) + 1,
                rule("DECIDE_PAST_A_GAP", chosen(s, e1, h2), s.applied(h2)),
            ),
            s.but(alone=insert(s.alone, e1, h1)),
        ),
        "a replica applies": (
            both(prefix(h1, h2), rule("DECIDE_WITHOUT_MARK", chosen(s, e1, h2), s.certified(e1, h2))),
            s.but(
                applied=insert(s.applied, h1),
                appliedIn=assign(s.appliedIn, (h1,), e1),
                appliedOf=assign(s.appliedOf, (h1,), h2),
            ),
        ),
        # By a stable checkpoint, by f + 1 reports of a decision, or from its disk. One of the sources is correct.
        "a replica follows others": (
            both(prefix(h1, h2), rule("TRUST_ONE_CHECKPOINT", s.applied(h2))),
            s.but(
                applied=insert(s.applied, h1),
                appliedIn=assign(s.appliedIn, (h1,), s.appliedIn(h2)),
                appliedOf=assign(s.appliedOf, (h1,), s.appliedOf(h2)),
            ),
        ),
        "a replica restarts": (
            BoolVal(True),
            s.but(
                knows=assign(s.knows, (r1,), False),
                signs=lambda replica, epoch: both(s.signs(replica, epoch), replica != r1),
                before=lambda replica, at: If(replica == r1, s.epoch(at), s.before(replica, at)),
            ),
        ),
        # Its first read of the marks, at q1, shows the roster. By that roster q2 has reported no epoch above e1.
        "a replica finds its epoch": (
            both(
                Not(s.knows(r1)),
                s.certified(s1, h1),
                s1 <= e1,
                shows_no_mark_after(q1, s1),
                at_quorum(s, q2, s1, lambda at: s.before(r1, at) <= e1),
            ),
            s.but(knows=insert(s.knows, r1), floor=assign(s.floor, (r1,), e1)),
        ),
        # The ring has no entry k1 + 1. h1 is any history that was applied before the read began.
        "a read looks at the ring": (
            both(
                e1 > 0,
                k1 >= 0,
                s.certified(e1, h2),
                s.applied(h1),
                at_quorum(s, q1, e1, lambda at: s.epoch(at) == e1),
                rule(
                    "OVERLOOK_THE_RING",
                    every([m, n], good(m, q1), s.ring(m, e1, n), length(n) == k1 + 1, s.gone(m, e1, n)),
                ),
            ),
            s.but(
                looks=insert(s.looks, r1),
                answers=assign(s.answers, (r1,), False),
                lookIn=assign(s.lookIn, (r1,), e1),
                reach=assign(s.reach, (r1,), k1),
                due=assign(s.due, (r1,), h1),
                hidden=assign(s.hidden, (r1,), cut(s.appliedOf(h1), k1 + 1)),
            ),
        ),
        # Afterwards no certificate is beyond the reach, by an active's own signatures or by the marks.
        "a read is answered": (
            both(
                rule("ANSWER_WITHOUT_LOOKING", s.looks(r1)),
                s.certified(look, h1),
                length(h1) <= s.reach(r1),
                either(
                    both(signs_in(r1, look), length(s.last(r1, look)) <= s.reach(r1)),
                    both(
                        counted(s, q1, look),
                        every([m, h], good(m, q1), s.covers(m, look, h), length(h) <= s.reach(r1)),
                    ),
                ),
            ),
            s.but(answers=insert(s.answers, r1)),
        ),
    }


# ---- From the invariant to agreement.

# Epochs are integers, so the committed ones below an epoch have a greatest, and those above one a least. `below` is 0
# if there is none.
below, above = function("below", Number, Number), function("above", Number, Number)
FACTS["below"] = every([e], e > 0, both(0 <= below(e), below(e) < e, either(below(e) == 0, committed(now, below(e)))))
FACTS["greatest"] = every([e, x], committed(now, x), x < e, x <= below(e))
FACTS["least"] = every([e, x], committed(now, x), e < x, both(committed(now, above(e)), e < above(e), above(e) <= x))

# The two claims of the induction over the epochs, by name.
settled, descends = relation("settled", Number), relation("descends", Number)
FACTS["settled"] = every(
    [e],
    settled(e)
    == when(
        e > 0,
        has_begun(now, e),
        both(
            every([m], counts(roster_of(now, e), m), names(roster_of(now, below(e)), m)),
            every([p], committed(now, p), since(roster_of(now, e)) <= p, p <= e, roster_of(now, p) == roster_of(now, e)),
        ),
    ),
)
FACTS["descends"] = every(
    [e], descends(e) == when(has_begun(now, e), every([x, h], x < e, chosen(now, x, h), prefix(h, start(now, e))))
)

proof = Proof(FACTS, now, invariant)
lemma = proof.lemma


def exists(epoch):
    return either(epoch == 0, both(epoch > 0, has_begun(now, epoch)))


def meets(one, two):
    return both(good(shared(one, two), one), good(shared(one, two), two))


def settled_below(epoch):
    return every([x], 0 <= x, x < epoch, settled(x))


lemma("certified_exists", [e, h], when(now.certified(e, h), exists(e)), ("certificates", e, h), ("actives", e), "one_chain")
lemma("committed_exists", [e], when(committed(now, e), both(e > 0, has_begun(now, e))), ("marked", e, empty))
lemma(
    "named",
    [e, p, m],
    when(exists(e), settled(e), either(p == e, both(e > 0, p == below(e))), counts(roster_of(now, e), m), names(roster_of(now, p), m)),
    ("settled", e),
    "rosters",
)
# Quorums of two rosters intersect if no epoch between them was committed.
lemma(
    "intersect",
    [e, x, p, q, q2],
    when(
        *[both(exists(each), settled(each), either(p == each, both(each > 0, p == below(each)))) for each in (e, x)],
        counted(now, q, e),
        counted(now, q2, x),
        meets(q, q2),
    ),
    ("quorums", q, q2),
    ("named", e, p, shared(q, q2)),
    ("named", x, p, other(q, q2)),
    "rosters",
)
# A reader would have found the first committed epoch after the one whose roster it uses.
after = above(s1)
lemma(
    "sees",
    [s1, e, q],
    when(
        exists(s1),
        s1 < e,
        settled_below(e),
        counted(now, q, s1),
        every([m, x], good(m, q), s1 < x, x < e, Not(now.covers(m, x, empty))),
        below(e) <= s1,
    ),
    ("least", s1, below(e)),
    ("least", s1, below(after)),
    ("marked", after, empty),
    ("intersect", s1, after, below(after), q, now.markedAt(after, empty)),
    *[("below", each) for each in (e, s1, after)],
    ("greatest", after, below(s1)),
    ("greatest", s1, below(after)),
)
read_in, seen = Read.epoch(reading), Read.seen(reading)
lemma(
    "sees_last",
    [reading],
    when(now.read(reading), settled_below(read_in), both(exists(seen), below(read_in) <= seen, seen < read_in)),
    ("readings", reading),
    ("certified_exists", seen, Read.seenAt(reading)),
    ("sees", seen, read_in, Read.quorum(reading)),
)
# So its quorums intersect those of the last committed epoch.
lemma(
    "meets_last",
    [reading, q, q2],
    when(
        now.read(reading),
        settled_below(read_in),
        committed(now, below(read_in)),
        counted(now, q, seen),
        counted(now, q2, below(read_in)),
        meets(q, q2),
    ),
    ("sees_last", reading),
    ("committed_exists", below(read_in)),
    ("intersect", seen, below(read_in), below(read_in), q, q2),
    ("below", seen),
    ("greatest", seen, below(read_in)),
    ("greatest", read_in, below(seen)),
)
lemma(
    "finds_marks",
    [reading, h],
    when(
        now.read(reading),
        settled_below(read_in),
        now.marked(below(read_in), h),
        both(below(read_in) <= Read.of(reading), when(below(read_in) == Read.of(reading), length(h) <= length(Read.head(reading)))),
    ),
    ("readings", reading),
    ("below", read_in),
    ("marked", below(read_in), h),
    ("marked_closed", below(read_in), empty, h),
    ("meets_last", reading, Read.quorum(reading), now.markedAt(below(read_in), h)),
    "histories",
)
how = now.how(honest(e), e)
base, told = Begin.base(how), Begin.report(how)
its = Told.reading(told)
lemma(
    "base",
    [e],
    when(has_begun(now, e), settled_below(e), both(exists(base), below(e) <= Read.of(its), Read.of(its) <= base, base < e)),
    ("beginnings", honest(e), e),
    ("reports", told),
    ("readings", its),
    ("certified_exists", base, Begin.head(how)),
    ("below", e),
    ("finds_marks", its, empty),
)
lemma(
    "keeps_seats",
    [e, m],
    when(has_begun(now, e), settled_below(e), counts(roster_of(now, e), m), names(roster_of(now, below(e)), m)),
    ("beginnings", honest(e), e),
    ("base", e),
    ("named", base, below(e), m),
    ("settled", base),
    ("below", e),
    ("below", base),
    ("greatest", base, below(e)),
    ("greatest", e, below(base)),
    ("greatest", e, Begin.committed(how)),
    ("committed_exists", Begin.committed(how)),
)
lemma(
    "keeps_roster",
    [e, p],
    when(has_begun(now, e), settled_below(e), committed(now, p), since(roster_of(now, e)) <= p, p <= e, roster_of(now, p) == roster_of(now, e)),
    ("beginnings", honest(e), e),
    ("base", e),
    ("settled", base),
    ("greatest", e, p),
    ("committed_exists", p),
)
lemma("settles", [e], when(settled_below(e), settled(e)), ("settled", e), "keeps_seats keeps_roster")
proof.induction("all_settled", e, settled, ("settles", e))

lemma(
    "chosen",
    [e, h],
    when(
        chosen(now, e, h),
        both(
            committed(now, e),
            either(now.marked(e, h), Not(liar(leader(e)))),
            when(Not(liar(leader(e))), prefix(h, now.last(leader(e), e))),
        ),
    ),
    ("alone", e, h, h),
    ("stored", e, h),
    ("written", e, h),
    ("marked", e, h),
    ("marked_closed", e, empty, h),
    ("actives", e),
    "one_chain histories",
)
# A report has every entry that the last committed epoch's leader has decided alone.
read = Told.reading(report)
of, tail = Read.of(read), Told.tail(report)
following = cut(h, length(tail) + 1)
lemma(
    "tail_on_chain",
    [e, h, g],
    when(e > 0, now.certified(e, h), is_tail(now, e, h, g), Not(liar(leader(e))), prefix(g, now.last(leader(e), e))),
    ("certificates", e, h),
    ("actives", e),
    "one_chain",
)
lemma(
    "finds_checkpoint",
    [reading, k],
    when(now.read(reading), now.proven(below(read_in), k), k <= Read.stable(reading)),
    ("readings", reading),
    ("below", read_in),
    ("proven", below(read_in), k),
    ("meets_last", reading, Read.quorum(reading), now.provenAt(below(read_in), k)),
    "all_settled",
)
found = shared(Told.quorum(report), now.storedAt(of, n))
lemma(
    "finds_entry",
    [report, n],
    when(
        now.told(report),
        of == below(Read.epoch(read)),
        prefix(tail, n),
        length(n) == length(tail) + 1,
        Not(either(now.stored(of, n), now.marked(of, n))),
    ),
    ("reports", report),
    ("stored", of, n),
    ("written", of, n),
    ("finds_marks", read, n),
    ("finds_marks", read, now.writtenAfter(of, n)),
    ("finds_checkpoint", read, now.writtenWithin(of, n)),
    ("meets_last", read, Told.quorum(report), now.storedAt(of, n)),
    ("gone", found, of, n),
    ("greatest", Read.epoch(read), now.goneIn(found, of, n)),
    "all_settled histories",
)
lemma(
    "finds_tail",
    [report, h],
    when(now.told(report), of == below(Read.epoch(read)), chosen(now, of, h), length(h) <= length(tail)),
    ("reports", report),
    ("readings", read),
    ("chosen", of, h),
    ("committed_exists", of),
    ("finds_marks", read, h),
    ("tail_on_chain", of, Read.head(read), tail),
    ("cut", h, length(tail) + 1),
    ("alone", of, h, following),
    ("finds_entry", report, following),
    "all_settled histories",
)
lemma(
    "keeps_last",
    [e, h],
    when(has_begun(now, e), chosen(now, base, h), prefix(h, start(now, e))),
    ("beginnings", honest(e), e),
    ("base", e),
    ("reports", told),
    ("readings", its),
    ("chosen", base, h),
    ("committed_exists", base),
    ("greatest", e, base),
    ("finds_marks", its, h),
    ("finds_tail", told, h),
    ("marked", base, h),
    ("certificates", base, Begin.head(how)),
    ("one_chain", honest(base), base, Begin.head(how)),
    ("actives", base),
    ("tail_on_chain", base, Begin.head(how), start(now, e)),
    ("tail_on_chain", base, Read.head(its), Told.tail(told)),
    "all_settled histories",
)
lemma(
    "extends_start",
    [e, h],
    when(e > 0, now.certified(e, h), both(has_begun(now, e), prefix(start(now, e), h))),
    ("certificates", e, h),
    ("actives", e),
    "one_chain",
)
lemma(
    "keeps_all",
    [e, x, h],
    when(has_begun(now, e), descends(base), x < e, chosen(now, x, h), prefix(h, start(now, e))),
    ("beginnings", honest(e), e),
    ("base", e),
    ("chosen", x, h),
    ("committed_exists", x),
    ("greatest", e, x),
    ("keeps_last", e, h),
    ("descends", base),
    ("extends_start", base, Begin.head(how)),
    "all_settled histories",
)
lemma("inherits", [e], when(when(has_begun(now, e), descends(base)), descends(e)), ("descends", e), "keeps_all")
proof.induction("all_descend", e, descends, ("inherits", e), ("base", e), "all_settled")
lemma(
    "chosen_agree",
    [x, h, e, g],
    when(x <= e, chosen(now, x, h), chosen(now, e, g), agree(h, g)),
    ("chosen", x, h),
    ("chosen", e, g),
    ("all_descend", e),
    ("descends", e),
    *[("marked", e, each) for each in (h, g, empty)],
    ("actives", e),
    "histories",
)
# THE PROMISE OF COMMANDS.
lemma(
    "agreement",
    [h, g],
    when(now.applied(h), now.applied(g), agree(h, g)),
    ("applied", h),
    ("applied", g),
    ("chosen_agree", now.appliedIn(h), now.appliedOf(h), now.appliedIn(g), now.appliedOf(g)),
    ("chosen_agree", now.appliedIn(g), now.appliedOf(g), now.appliedIn(h), now.appliedOf(h)),
    "histories",
)

# ---- What restarts and reads need.

lemma(
    "is_newest",
    [s1, q, x],
    when(
        exists(s1),
        counted(now, q, s1),
        every([m, p], good(m, q), p > s1, Not(now.covers(m, p, empty))),
        committed(now, x),
        x <= s1,
    ),
    ("sees", s1, x + 1, q),
    ("greatest", x + 1, x),
    "all_settled",
)
lemma(
    "knows_its_epochs",
    [reading, s1, q, q2],
    when(
        now.read(reading),
        exists(s1),
        s1 < read_in,
        counted(now, q, s1),
        counted(now, q2, s1),
        every([m, p], good(m, q), p > s1, Not(now.covers(m, p, empty))),
        meets(q2, Read.quorum(reading)),
    ),
    ("readings", reading),
    ("sees_last", reading),
    ("is_newest", s1, q, below(read_in)),
    ("intersect", s1, seen, below(read_in), q2, Read.quorum(reading)),
    *[("below", each) for each in (read_in, s1, seen)],
    *[("greatest", each, below(read_in)) for each in (s1, seen)],
    *[("greatest", read_in, below(each)) for each in (s1, seen)],
    "all_settled",
)
lemma(
    "same_roster",
    [e, q, q2],
    when(exists(e), counted(now, q, e), counted(now, q2, e), meets(q, q2)),
    ("intersect", e, e, e, q, q2),
    ("all_settled", e),
)
whole, decided_in = now.appliedOf(h1), now.appliedIn(h1)
beyond = cut(whole, k1 + 1)
look = now.lookIn(r1)
NEEDS = {
    ("an active begins", "beginnings"): [("remembers", r1, e1), "certified_exists committed_exists"],
    ("a replica finds its epoch", "remembers"): ["restarted beginnings knows_its_epochs", ("certified_exists", s1, h1)],
    ("a read looks at the ring", "looks"): [
        ("extends_start", e1, h2),
        ("applied", h1),
        ("chosen", decided_in, whole),
        ("is_newest", e1, q1, decided_in),
        ("all_descend", e1),
        ("descends", e1),
        ("cut", whole, k1 + 1),
        ("alone", e1, whole, beyond),
        ("marked_closed", e1, beyond, whole),
        ("stored", e1, beyond),
        ("same_roster", e1, q1, now.storedAt(e1, beyond)),
        ("gone", shared(q1, now.storedAt(e1, beyond)), e1, beyond),
        "marks",
    ],
    ("a read is answered", "answers"): [
        ("looks", r1),
        ("extends_start", look, h1),
        ("marked", look, now.hidden(r1)),
        ("same_roster", look, q1, now.markedAt(look, now.hidden(r1))),
    ],
}
# For all parts of the invariant.
BY_STEP = {
    "a replica reports": ["gone readings"],
    "an active begins": ["runs remembers one_chain readings certified_exists committed_exists reports"],
    "an active signs": ["runs last one_chain"],
    "a mark is written": [("certificates", e1, h1), ("actives", e1), "one_chain"],
    "marks reach a quorum": [("quorums", q1, q1), "marks marks_closed"],
    "an entry is written": ["readings"],
    "an entry reaches a quorum": [("written", e1, h1), "marked_closed"],
    "the leader decides alone": ["marked_closed"],
    "a replica restarts": ["beginnings readings"],
}


def needs(step, part):
    return ["histories", *NEEDS.get((step, part), BY_STEP.get(step, []))]


nothing = {name: (lambda *given: BoolVal(False)) for name, sorts in SHAPE.items() if sorts[-1] == Flag}
at_first = now.but(**nothing).but(
    certified=lambda epoch, history: both(epoch == 0, history == empty),
    knows=lambda replica: BoolVal(True),
    floor=lambda replica: IntVal(0),
)
proof.inductive(at_first, steps, needs)
