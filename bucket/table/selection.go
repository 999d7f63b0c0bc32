package table

// Selection names the rows that a reader needs. The zero value stands for all rows.
type Selection struct {
	Prefixes [][]byte // of their keys

	// Deferred is the prefix of rows that are needed only where other rows name them. It may be nil.
	Deferred []byte
	// Named returns the prefixes of those rows, given a View with the rows of Prefixes. It may be nil.
	Named func(View) ([][]byte, error)
}

// All reports whether no row is left out.
func (s Selection) All() bool { return len(s.Prefixes) == 0 }
