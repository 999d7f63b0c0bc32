// Package due tells people which changes of members are due in the vaults that follow their operators, what holds
// each back, and what helps. It rests on the members' unsigned word, and decides nothing. It stands on followrpc.
package due
