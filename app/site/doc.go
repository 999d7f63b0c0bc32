// Package site is one machine's part in a closed network: it founds or joins one from the keys to the running
// node, invites, looks at the participants, claims vaults, and saves and rebuilds the node. It prints nothing, and does not know how a
// service is installed. It stands on participants, pass and node.
package site
