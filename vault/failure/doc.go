// Package failure words the errors of a session briefly, also for the owner of a store, and recognises a device whose
// rights have lapsed. It prints nothing. The kinds of errors are in internal/errkind.
package failure
