// Package failure bounds the length of an error's text, marks the words about a command's own work in it, and
// recognises a device whose rights have lapsed. It prints nothing. The kinds of errors are in internal/errkind.
package failure
