package checker

// The topics that make a run unknown. Users write their names, so those never change.
var (
	UnjudgedOverlap = Topic{Name: "overlap",
		Remedy: "Lock the row when you read it, or compute the value in the UPDATE. If the value does not derive from the read, -accept the statements."}
	UnprovenRace = Topic{Name: "possible-race",
		Remedy: "Run -each-race, or add an invariant that the race would break. If it is harmless, -accept it."}
	Unobserved = Topic{Name: "unobserved",
		Remedy: "Run a smaller part of the suite, or remove the named obstacle."}
	UpgradedIsolation = Topic{Name: "upgraded-isolation",
		Remedy: "Select the dialect with -dialect postgresql, or give -isolation."}
	SwallowedError = Topic{Name: "swallowed-error",
		Remedy: "Make a test assert that the write has taken effect, or that its error reaches the caller."}
	ShortenedSuite = Topic{Name: "shortened-suite",
		Remedy: "Skip the known failures in the suite, so that its exit code decides."}

	InsensitiveCheck = Topic{Name: "insensitive-check",
		Remedy: "Make the clients read what they write, and Check compare the results and depend on nothing else."}
	UncheckedReplica = Topic{Name: "unchecked-replica",
		Remedy: "Find the reason in operator.log."}
	ClosedLoop = Topic{Name: "closed-loop",
		Remedy: "Use [workload.open-loop], or remove the latency objective."}
	PossibleDeadlock = Topic{Name: "possible-deadlock",
		Remedy: "Run for longer."}
	EarlyExit = Topic{Name: "early-exit",
		Remedy: "Keep a server running until it is stopped, or remove its ports."}
	UnknownReply = Topic{Name: "unknown-reply",
		Remedy: "In [client], make written match the replies of a success, and no-effect those of a refusal."}
	UncheckedAssertion = Topic{Name: "unchecked-assertion",
		Remedy: "Give each assertion a constant message of its own."}

	UnjudgedOperations = Topic{Name: "unjudged-operations",
		Remedy: "Choose a model that checks them, or record what is missing."}
	UnwrittenValue = Topic{Name: "unwritten-value",
		Remedy: "Give -initial VALUE, or -partial false if the history has every write, or -partial true if it lacks some."}
	UnsettledRead = Topic{Name: "unsettled-read",
		Remedy: "End the test with a read after the system has converged, and mark it :final? true."}
	UnknownOrder = Topic{Name: "unknown-order",
		Remedy: "Record the invocation of each operation, with a finer time."}
	AmbiguousFailure = Topic{Name: "ambiguous-failure",
		Remedy: "Record what a failed operation has observed as its result."}
	UnusedFlag = Topic{Name: "unused-flag",
		Remedy: "Remove the flag, or choose a model of transactions."}
)

// Gaps returns all topics of the kind Unjudged.
func Gaps() []Topic {
	return []Topic{
		UnjudgedOverlap, UnprovenRace, Unobserved, UpgradedIsolation, SwallowedError, ShortenedSuite,
		InsensitiveCheck, UncheckedReplica, ClosedLoop, PossibleDeadlock, EarlyExit, UnknownReply, UncheckedAssertion,
		UnjudgedOperations, UnwrittenValue, UnsettledRead, UnknownOrder, AmbiguousFailure, UnusedFlag,
	}
}
