"""Checks a model of a protocol with Z3.

A model has a state, steps with guards, and an invariant in named parts. The start and every step must keep each part.
Lemmas follow from the invariant, and steps may use them. Each claim names what it needs, which keeps Z3 fast.

A model names each rule of the code that it rests on. The proof is repeated without each rule, and must then fail.
"""

import z3

# In Z3's own steps, so the result does not depend on the machine's speed.
WORK_MAX = 400_000
ATTEMPTS = 4


class Run:
    """One check of a model, perhaps without a rule."""

    current = None

    def __init__(self, broken=None):
        self.broken = broken
        self.rules = []
        self.claims = 0


class NotProved(Exception):
    """Names the claim."""


def rule(name, kept, otherwise=True):
    """The part of a formula that a rule of the code provides. The name is that of the mutation that breaks it."""
    if name not in Run.current.rules:
        Run.current.rules.append(name)
    return otherwise if name == Run.current.broken else kept


def function(name, *sorts):
    """A function whose result has the last sort."""
    return z3.Function(name, *sorts)


def relation(name, *sorts):
    return z3.Function(name, *sorts, z3.BoolSort())


def both(*parts):
    return z3.And(*parts)


def either(*parts):
    return z3.Or(*parts)


def when(*parts):
    """The last part holds if all others do."""
    return z3.Implies(z3.And(*parts[:-1]), parts[-1])


def every(variables, *parts):
    return z3.ForAll(variables, when(*parts) if len(parts) > 1 else parts[0])


def instance(formula, *terms):
    """A universal formula for these terms."""
    assert formula.is_forall() and formula.num_vars() == len(terms)
    return z3.substitute_vars(formula.body(), *reversed([z3.IntVal(t) if isinstance(t, int) else t for t in terms]))


def assign(old, at, value):
    """The function that has another value for the arguments `at`."""
    return lambda *given: z3.If(z3.And([a == b for a, b in zip(given, at)]), value, old(*given))


def insert(old, *at):
    return assign(old, at, True)


class State:
    """Functions and relations, by name."""

    def __init__(self, **parts):
        self.__dict__.update(parts)

    def but(self, **changes):
        return State(**{**self.__dict__, **changes})


def is_valid(given, claim):
    for attempt in range(ATTEMPTS):
        context = z3.Context()  # Otherwise the work would depend on the earlier claims.
        solver = z3.Solver(ctx=context)
        solver.set(rlimit=WORK_MAX, random_seed=attempt, mbqi=attempt % 2 == 1)
        solver.add(z3.And(*given, z3.Not(claim)).translate(context))
        result = solver.check()
        if result != z3.unknown:
            return result == z3.unsat
    return False


class Proof:
    """`facts` has the axioms by name, and `invariant(state)` gives its parts by name."""

    def __init__(self, facts, state, invariant):
        self.state, self.invariant = state, invariant
        self.known = {**facts, **invariant(state)}

    def given(self, needs):
        """The formulas that a text names, or that a tuple (name, terms…) is an instance of."""
        formulas = []
        for need in needs:
            if isinstance(need, str):
                formulas += [self.known[name] for name in need.split()]
            else:
                formulas.append(instance(self.known[need[0]], *need[1:]))
        return formulas

    @staticmethod
    def check(what, given, claim):
        Run.current.claims += 1
        if not is_valid(given, claim):
            raise NotProved(what)

    @staticmethod
    def check_possible(what, given):
        """From a contradiction, Z3 would prove anything."""
        if Run.current.broken is None and is_valid(given, z3.BoolVal(False)):
            raise NotProved(f"that {what} can hold")

    def lemma(self, name, variables, claim, *needs):
        """Proves an implication for any values of its variables."""
        self.check(f"the lemma '{name}'", self.given(needs), claim)
        self.check_possible(f"the condition of '{name}'", [claim.arg(0), *self.given(needs)])
        self.known[name] = z3.ForAll(variables, claim)

    def induction(self, name, number, claim, *needs):
        """Proves `claim(n)` for all n ≥ 0. Each n may assume it for the smaller ones."""
        smaller = z3.FreshInt("smaller")
        hypothesis = every([smaller], 0 <= smaller, smaller < number, claim(smaller))
        self.check(f"the induction '{name}'", [number >= 0, hypothesis, *self.given(needs)], claim(number))
        self.known[name] = every([number], number >= 0, claim(number))

    def inductive(self, start, steps, needs):
        """
        Proves the invariant. `steps(state)` gives each step's guard and next state by name, and `needs(step, part)`
        names what keeps a part in a step.
        """
        for part, formula in self.invariant(start).items():
            self.check(f"'{part}' at the start", [], formula)
        for step, (guard, after) in steps(self.state).items():
            for part, formula in self.invariant(after).items():
                if not formula.eq(self.known[part]):
                    self.check(f"that '{step}' keeps '{part}'", [guard, *self.given([part, *needs(step, part)])], formula)
            self.check_possible(f"the guard of '{step}'", [guard, *self.given(needs(step, ""))])
