package move

// Event is one of the types below.
type Event interface{ event() }

// Step says what the move does next.
type Step struct{ Text string }

// NotCarried names an item that cannot be carried.
type NotCarried struct{ Item Item }

// SpaceCounted says what the history needs in the new vault, and what its nodes have.
type SpaceCounted struct {
	Needs int64
	Room  Room
}

// NotSetAside says that a gateway's interim vault stays in use beside the filled one.
type NotSetAside struct{ Err error }

func (Step) event()         {}
func (NotCarried) event()   {}
func (SpaceCounted) event() {}
func (NotSetAside) event()  {}
