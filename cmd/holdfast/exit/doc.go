// Package exit holds the exit codes, and says which code and hint an error gets. It prints nothing.
package exit
