package datakind

// Damage names an item whose content cannot be read whole.
type Damage struct {
	Kind      Kind
	Snapshot  string // the ID of the newest one in which the path is damaged
	Snapshots int    // how many those are
	Bucket    string
	Name      string // a file's path, an object's name or key, or the name of a root's pin
	ID        string // an object's CID, a version's ID, or a root's CID
	Lost      bool   // no node that is away can bring it back; otherwise it is out of reach
}
