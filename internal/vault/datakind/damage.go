package datakind

// Damage names an item whose content cannot be read whole.
type Damage struct {
	Kind     Kind
	Snapshot string // the ID of the first one that has the file or object
	Bucket   string
	Name     string // a file's path, an object's name or key, or the name of a root's pin
	ID       string // an object's CID, a version's ID, or a root's CID
	Lost     bool   // no node that is away can bring it back; otherwise it is out of reach
}
