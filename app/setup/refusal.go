package setup

// Reason says why a plan cannot be made or applied. The command has a hint and an exit code for each.
type Reason int

// The reasons.
const (
	SecondVault      Reason = iota + 1 // the request names a vault beside the one that the machine has
	OtherKit                           // the kit is not that of the machine's vault
	OnlyReads                          // the machine may not add to its vault, and the kit is not at hand
	BadName                            // no vault can have that name
	Unfinished                         // the vault has a kit, and no profile yet
	NotRestored                        // a path is empty on a machine that joins a vault
	UnknownOperator                    // the request names an operator that the network lacks
	OperatorAway                       // the request names an operator that takes no data
	FewOperators                       // AllowFew would accept them
	TooFewOperators                    // not even AllowFew would
	BadConfig                          // holdfast.toml cannot be read, or cannot take a change
	OtherRoutes                        // holdfast.toml has routes, and the request names others
	BadStore                           // the error of node/ownstore says why
	StoreWithoutKeys                   // the folders hold a store, and the machine has neither its vault nor a kit
	StoreLives                         // a vault of the store that is to be given up may still work
)

// Refusal is an error with its reason.
type Refusal struct {
	Reason Reason
	Err    error
}

func (r Refusal) Error() string { return r.Err.Error() }

func (r Refusal) Unwrap() error { return r.Err }

func refuse(why Reason, err error) error { return Refusal{why, err} }
