// Package recorded remembers which requests and changes of the rules the commands on this machine have
// made. A signature cannot tell that, since a thief may have the kit or a copy of this machine's key. The package
// knows them only by their IDs, and does not know what they do. It stands on statefile.
package recorded
