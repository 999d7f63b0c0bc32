// Package reference makes the generated parts of docs/reference, and compares them with the pages. It reads messages,
// configuration keys and their defaults from source files without compiling them; the tests of other packages hand it
// their commands, metrics and exit codes. No program imports it. It stands on go/parser.
package reference
