// Package mailer writes to the guardians of the vaults of which a node is a member: it confirms their addresses,
// notices requests and deletions, and keeps the rates. It does not know how a mail travels, and no vote waits
// for it. It stands on ledger/member, p2p/mailrpc and internal/language.
package mailer
