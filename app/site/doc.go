// Package site is one machine's part in a closed network: it founds or joins one from the keys to the running
// node, invites, looks at the participants, and claims vaults. It prints nothing, and does not know how a
// service is installed. It stands on participants, pass and node.
package site
