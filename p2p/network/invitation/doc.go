// Package invitation knows the one line that a person sends to invite another: an envelope that
// survives mail, and its contents for a closed network, a guardian, a recovery or a copy at a friend's. It does not know how a line
// is redeemed. It stands on base32, CRC-32C and binary multiaddrs; network.md, mailbox.md and friend.md in docs/spec have the format.
package invitation
