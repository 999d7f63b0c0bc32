// Package drill rehearses a recovery: it restores a random sample of the newest snapshots, or all of
// them, with an empty cache and from random shards, and estimates how long a full restore takes.
// It changes nothing that the vault stores. Package drillbook keeps the results.
package drill
