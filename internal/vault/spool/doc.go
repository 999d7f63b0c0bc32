// Package spool keeps segments in temporary files, so that a reader of scattered pieces fetches each segment once.
// The files hold segments as they came, sealed, and have no names. It does not know how segments are fetched, and may
// lose any of them at any time. It stands on seal.
package spool
