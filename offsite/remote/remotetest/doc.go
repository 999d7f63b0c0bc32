// Package remotetest has a bucket in memory, with versions, locks and an injected clock, an S3 server for
// it with the quirks of real providers, and the suite that every remote.Store must pass.
// It knows nothing of vaults, and stands on package remote.
package remotetest
