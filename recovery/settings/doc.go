// Package settings knows what a machine does for a vault, in the form in which that travels inside snapshots: its jobs,
// alarm routes, off-site copies and access keys, without their secrets. It runs, opens and contacts nothing that it reads
// from a vault, because a thief may have written it. It stands on vault/jobs and vault/catalog.
package settings
