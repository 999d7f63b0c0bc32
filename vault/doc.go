// Package vault creates a vault, and opens it as a Session, which assembles the packages in this folder. It does not
// verify the ledger, code or carry bytes, or print. The packages backuprun and check work on a Session.
//
// Most files here are tests, which run the whole client against real nodes.
package vault
