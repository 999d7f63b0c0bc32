package snapshot

// This file finds the databases that a snapshot may have in a state that they never had. The passes only collect what
// they see. The verdict is about the final tree, since that may have a database from any of them.
//
// SPEC: A database may be torn if there is no consistent copy, and no pass has read its data and journals at rest.

// Torn is a database that may be torn.
type Torn struct {
	Path []byte `cbor:"path"` // in the snapshot: its file, or its server's folder
	// Accepted says that the backup was a success all the same: the server is dumped, or the owner has declined.
	Accepted bool `cbor:"accepted,omitempty"`
}

// MaxTorn is how many such databases a snapshot names.
const MaxTorn = 1000

// TornPaths returns the paths of Snapshot.TornDatabases, and those of them that were not accepted.
func (s Snapshot) TornPaths() (all, failed []string) {
	for _, db := range s.TornDatabases {
		all = append(all, string(db.Path))
		if !db.Accepted {
			failed = append(failed, string(db.Path))
		}
	}
	return all, failed
}
