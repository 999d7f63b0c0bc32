// Package guarding holds what several commands do with guardians: naming, inviting and listing them, and their shares.
package guarding
