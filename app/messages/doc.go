// Package messages has the lines of JSON that the commands print and the page reads. It holds no rule, and prints
// nothing. A message that only scripts read stays beside its command.
package messages
