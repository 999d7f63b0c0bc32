// Package invite lets a guardian meet another person through one line: an owner who invites her, or a
// person whom she helps to recover a vault. It knows what both say, the words that they compare, and what
// each machine keeps in between; it prints nothing. It stands on mailbox, seal and vault/guardian, and
// docs/spec/mailbox.md has the rules.
package invite
