// Package commandtest has the tests of single commands that need the whole program, or a network in this process.
// A file's name begins with its command. It has no code that the program links.
//
// Beside a command's own tests, these would make Go compile every package above that command a second time.
package commandtest
