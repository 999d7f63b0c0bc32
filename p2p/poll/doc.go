// Package poll asks all members of a charter at once, decides how long to wait for them, and classifies
// their refusals. It keeps no state, and takes the quorum arithmetic from package ledger.
package poll
