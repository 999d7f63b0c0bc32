// Package deleting shows, reviews and carries out requests to delete, for every command that makes or answers one.
package deleting
