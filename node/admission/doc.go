// Package admission keeps an operator's decisions about other servers: which are admitted to vaults that follow
// their operators, and who is to be expelled from them. It also works out whose admission is still missing. It
// asks no node, and changes no charter. It stands on ledger and followrpc.
package admission
