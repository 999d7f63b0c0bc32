/*
 * One lane of the ledger, as a model for spin. It follows "What a member promises" in
 * docs/spec/protocol.md, and shares nothing with the Go code. docs/contributing/ledger-model.md
 * says why the abstractions are sound and what is left out. .ci/model runs it.
 *
 * There are four members, and a quorum is three. The liar has no state: it signs every vote and
 * ack, and reports any certificate or none. So two honest members make a quorum. The writer lies
 * too: each step is one request, and any request may come at any time, again, or never.
 */

#ifndef ATTEMPTS
#define ATTEMPTS 4 /* at each height; at most 4, for key */
#endif
#define HEIGHTS 2
#define HONEST 3
#define ENOUGH 2 /* the honest part of a quorum */

/* The two rival entries of a height. They are bits, so that they also form sets. */
#define NONE 0
#define X 1
#define Y 2
#define rival(e) (X + Y - (e))

/* The properties. -DCHECK=... selects some. */
#define NOT_LOST 1     /* from a final entry's attempt on, no rival is certified */
#define NOT_REPLACED 2 /* a member whose ack made an entry final keeps that entry */
#define NOT_ON_RIVAL 4 /* no certified entry builds on the rival of a final entry */
#define ONE_PARENT 8   /* the certified entries of a height follow one entry, which is followed() */
/* These two are false. Their counterexamples show that the model gets that far. */
#define NEVER_TWO_FINAL 16 /* no entry becomes final at the last attempt of both heights */
#define NEVER_LOWERED 32   /* no certificate replaces one of a higher attempt */
#ifndef CHECK
#define CHECK (NOT_LOST | NOT_REPLACED | NOT_ON_RIVAL | ONE_PARENT)
#endif
#define check(property, holds) assert(!(CHECK & property) || (holds))

/* The weakened rules. -DWEAK=... selects one. */
#define NO_PROOF 1      /* a member votes on top of any head */
#define OWN_ACK 2       /* a member votes on top of any head that it has acked itself */
#define LOWEST_BINDS 3  /* the lowest certificate in the reports binds */
#define ACK_BELOW 4     /* a member acks below its floor */
#define KEEPS_LOWER 5   /* a member acks a higher certificate of its head, but keeps the lower */
#define ANY_PARENT 6    /* an entry that competes with the head may follow another entry */
#ifndef WEAK
#define WEAK 0
#endif

/* A place has one certificate at most. So a certificate is named by its attempt plus 1. */
byte certified[ATTEMPTS]; /* the entry that is certified at each attempt */
#define entryOf(c) (certified[(c) - 1])

typedef Member {
	byte floor;
	byte held;               /* its certificate at this height, or NONE */
	byte acked;              /* a bit for each attempt */
	byte lock[ATTEMPTS];     /* the entry that it voted for */
	byte reported[ATTEMPTS]; /* up to the floor, the lowest certificate that it reported */
	byte proved = X + Y      /* the entries whose parent it may build on */
};
Member member[HONEST];

/* What the height below has left. At height 1, both entries follow the start of the lane. */
byte height = 1;
bool siblings = true;    /* X and Y have one parent */
byte onRival = NONE;     /* the entries whose parent has a final rival */
byte onFollowed = X + Y; /* the entries whose parent is followed() */
bool lateBelow;          /* an entry is final at the last attempt; kept only for NEVER_TWO_FINAL */

/* These have no meaning between steps. */
hidden byte i, j, k, shown, bound, allowed, repeated, finals, spare;

#define hasAcked(m, a) ((member[m].acked >> (a)) & 1)
#define isFinal(a) (hasAcked(0, a) + hasAcked(1, a) + hasAcked(2, a) >= ENOUGH)
#define anyAttempt(is, m, e) (is(m, e, 0) || is(m, e, 1 % ATTEMPTS) || is(m, e, 2 % ATTEMPTS) || is(m, e, 3 % ATTEMPTS))
#define certifiedAt(m, e, a) (certified[a] == (e))
#define finalAt(m, e, a) (certified[a] == (e) && isFinal(a))
#define ackedAt(m, e, a) (certified[a] == (e) && hasAcked(m, a))
#define isCertified(e) anyAttempt(certifiedAt, 0, e)
#define final(e) anyAttempt(finalAt, 0, e)
#define holds(m, e) (member[m].held != NONE && entryOf(member[m].held) == (e))

/*
 * "It votes on top of its head only if it took the head's certificate at attempt 0 with floor 0,
 * or q acks at one place prove the head final". The first case is an ack at attempt 0.
 */
#if WEAK == NO_PROOF
#define mayBuild(m, e) holds(m, e)
#elif WEAK == OWN_ACK
#define mayBuild(m, e) anyAttempt(ackedAt, m, e)
#else
#define mayBuild(m, e) (ackedAt(m, e, 0) || final(e))
#endif

/* An entry on top of e may be certified by now. ONE_PARENT checks that none is certified earlier. */
#define followed(e) (mayBuild(0, e) + mayBuild(1, e) + mayBuild(2, e) >= ENOUGH)

/* Of two reported certificates, the one that binds. */
#if WEAK == LOWEST_BINDS
#define binding(c, d) ((c) == NONE || ((d) != NONE && (d) < (c)) -> (d) : (c))
#else
#define binding(c, d) ((d) > (c) -> (d) : (c))
#endif

/* promise raises the floor to a, and reports at every attempt up to a that is still open. */
inline promise(m, a) {
	for (i : 1 .. a) {
		if
		:: certified[i] == NONE && (i > member[m].floor || member[m].held < member[m].reported[i]) ->
			member[m].reported[i] = member[m].held
		:: else
		fi
	}
	member[m].floor = (a > member[m].floor -> a : member[m].floor)
}

/*
 * weighReports tries the reports of each two honest members with each report of the liar. It sets
 * the entries that some quorum allows at a, and those of which such a quorum holds a certificate.
 */
inline weighReports(a) {
	allowed = (a == 0 -> X + Y : NONE);
	repeated = NONE;
	for (i : 0 .. HONEST - 1) {
		j = (i + 1) % HONEST;
		if
		:: a > 0 && member[i].floor >= a && member[j].floor >= a ->
			for (shown : NONE .. ATTEMPTS) {
				bound = binding(member[i].reported[a], member[j].reported[a]);
				bound = binding(bound, shown);
				if
				:: shown != NONE && entryOf(shown) == NONE /* the liar cannot forge one */
				:: else ->
					allowed = allowed | (bound == NONE -> X + Y : entryOf(bound));
					repeated = repeated | (bound == NONE -> NONE : entryOf(bound))
				fi
			}
		:: else
		fi
	}
	skip
}

/* certify closes a place: two of the three honest members are locked, so no rival gets a quorum. */
inline certify(a, e) {
	certified[a] = e;
	check(NOT_ON_RIVAL, !(onRival & e));
	check(ONE_PARENT, (onFollowed & e) && (siblings || !isCertified(rival(e))));
	for (i : 0 .. HONEST - 1) {
		member[i].lock[a] = NONE;
		member[i].reported[a] = NONE
	}
	skip
}

#define votes(a, e) ((member[0].lock[a] == e) + (member[1].lock[a] == e) + (member[2].lock[a] == e))

/* X and Y differ only in name, so X is the name of the first entry that is certified. */
#define isMirrored(a, e) (e == Y && votes(a, Y) == ENOUGH - 1 && !isCertified(X))

#define isFree(m, a) (certified[a] == NONE && a >= member[m].floor && member[m].lock[a] == NONE)
#define follows(m, e) (member[m].held == NONE && ((member[m].proved | repeated) & e))
#define competes(m, e) (member[m].held != NONE && (holds(m, e) || siblings || WEAK == ANY_PARENT))

inline vote(m, a, e) {
	weighReports(a);
	if
	:: (allowed & e) && (follows(m, e) || competes(m, e)) ->
		printf("height %d, attempt %d: a member votes for entry %d\n", height, a, e);
		promise(m, a);
		member[m].lock[a] = e;
		if
		:: votes(a, e) == ENOUGH -> certify(a, e)
		:: else
		fi
	:: else
	fi
}

/* take is certify or adopt: the higher attempt wins, and "such a head is not acked" below the floor. */
inline take(m, a) {
	printf("height %d, attempt %d: a member with floor %d takes the certificate\n", height, a, member[m].floor);
	if
	:: a >= member[m].floor || WEAK == ACK_BELOW ->
		promise(m, a);
		member[m].acked = member[m].acked | (1 << a)
	:: else
	fi;
	member[m].held = (WEAK == KEEPS_LOWER && holds(m, certified[a]) -> member[m].held : a + 1)
}

/* "An entry that a certified one follows wins whatever its attempt." */
inline takeFollowed(m, a) {
	printf("height %d, attempt %d: a member gives up a higher certificate for this one\n", height, a);
	check(NEVER_LOWERED, false);
	member[m].held = a + 1;
	promise(m, member[m].floor)
}

inline checkFinalEntries() {
	for (i : 0 .. ATTEMPTS - 1) {
		if
		:: isFinal(i) ->
			for (j : i .. ATTEMPTS - 1) {
				check(NOT_LOST, certified[j] != rival(certified[i]))
			}
			for (j : 0 .. HONEST - 1) {
				check(NOT_REPLACED, !hasAcked(j, i) || holds(j, certified[i]))
			}
		:: else
		fi
	}
	check(NEVER_TWO_FINAL, !(lateBelow && isFinal(ATTEMPTS - 1)))
}

/* The honest members differ only in their state, so they are kept sorted by it. */
#define digit(m, a) (member[m].lock[a % ATTEMPTS] * 5 + member[m].reported[a % ATTEMPTS])
#define history(m) (digit(m, 0) << 12 | digit(m, 1) << 8 | digit(m, 2) << 4 | digit(m, 3))
#define key(m) (member[m].floor << 25 | member[m].held << 22 | member[m].acked << 18 | member[m].proved << 16 | history(m))
#define swap(m, field) spare = member[m].field; member[m].field = member[m + 1].field; member[m + 1].field = spare

inline order(m) {
	if
	:: key(m) > key(m + 1) ->
		swap(m, floor); swap(m, held); swap(m, acked); swap(m, proved);
		for (k : 0 .. ATTEMPTS - 1) {
			swap(m, lock[k]); swap(m, reported[k])
		}
	:: else
	fi;
	skip
}

/* Where no member is free to vote, no step reads the reports, or the locks below a floor. */
inline forgetDeadPlaces() {
	for (i : 0 .. ATTEMPTS - 1) {
		if
		:: certified[i] == NONE && !isFree(0, i) && !isFree(1, i) && !isFree(2, i) ->
			for (j : 0 .. HONEST - 1) {
				member[j].reported[i] = NONE;
				member[j].lock[i] = (member[j].floor > i -> NONE : member[j].lock[i])
			}
		:: else
		fi
	}
	skip
}

inline finishStep() {
	checkFinalEntries();
	forgetDeadPlaces();
	order(0); order(1); order(0)
}

/* The set of the next height's entries whose parent has a property. */
#define children(ofX, ofY) (((ofX) -> X : NONE) | ((ofY) -> Y : NONE))

/*
 * climb leaves this height for good, and chooses the parents of the next two entries. Where two
 * members may build on a parent, the third may too. That only adds runs, and saves states.
 */
inline climb(p, q) {
	printf("height %d: entry 1 follows entry %d, and entry 2 follows entry %d\n", height + 1, p, q);
	height++;
	siblings = (p == q);
	onRival = children(final(rival(p)), final(rival(q)));
	onFollowed = children(followed(p), followed(q));
	lateBelow = (CHECK & NEVER_TWO_FINAL) && isFinal(ATTEMPTS - 1);
	for (i : 0 .. HONEST - 1) {
		member[i].proved = onFollowed | children(mayBuild(i, p), mayBuild(i, q))
	}
	for (i : 0 .. HONEST - 1) {
		member[i].floor = 0;
		member[i].held = NONE;
		member[i].acked = 0;
		for (j : 0 .. ATTEMPTS - 1) {
			member[i].lock[j] = NONE;
			member[i].reported[j] = NONE;
			certified[j] = NONE
		}
	}
	finishStep()
}

/* Each of these processes sends the requests of one attempt to one member. */
#define M (_pid / ATTEMPTS)
#define A (_pid % ATTEMPTS)

active [HONEST * ATTEMPTS] proctype requests() {
end:	do
	:: d_step { A > member[M].floor ->
		printf("height %d, attempt %d: a member reports certificate %d\n", height, A, member[M].held);
		promise(M, A); finishStep() }
	:: d_step { isFree(M, A) -> vote(M, A, X); finishStep() }
	:: d_step { isFree(M, A) && !isMirrored(A, Y) -> vote(M, A, Y); finishStep() }
	:: d_step { certified[A] != NONE && A + 1 > member[M].held -> take(M, A); finishStep() }
	:: d_step { certified[A] != NONE && A + 1 < member[M].held && !holds(M, certified[A]) && followed(certified[A]) ->
		takeFollowed(M, A); finishStep() }
	od
}

active proctype nextHeight() {
end:	do
	:: d_step { height < HEIGHTS -> climb(X, X) }
	:: d_step { height < HEIGHTS -> climb(X, Y) }
	:: d_step { height < HEIGHTS -> climb(Y, X) }
	:: d_step { height < HEIGHTS -> climb(Y, Y) }
	od
}
