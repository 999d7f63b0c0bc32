package exit

// NodesError is a command's own verdict whose text speaks of nodes or shards. The owner of a store reads about his
// disks in its place.
type NodesError string

func (e NodesError) Error() string { return string(e) }
