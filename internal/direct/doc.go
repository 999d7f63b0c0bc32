// Package direct writes large new files past the page cache, where the system allows it.
// Data that is written once and not read soon would otherwise cost fresh memory for every
// byte and push out what other programs have cached. The package promises no durability:
// callers flush as they would any file.
package direct
