// Package members asks a vault's members and verifies their answers: which charter is the newest,
// whether a segment is certified, which grant of a device counts, and who has lost its votes. Its
// Scheduler keeps slow vaults from delaying others. It stands on volume, and neither stores nor
// removes shards.
package members
