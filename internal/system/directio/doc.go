// Package directio reads and writes large files past the page cache, where the system allows it.
// Data that passes once and is not needed soon would otherwise cost fresh memory for every
// byte and push out what other programs have cached. The package promises no durability:
// callers flush as they would any file.
package directio
