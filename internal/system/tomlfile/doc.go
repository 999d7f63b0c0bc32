// Package tomlfile reads the TOML that people write: it limits size and nesting, and refuses what the
// decoder would silently misread. It also changes single keys, and keeps the rest as it was written. It does not
// know what any key means. It stands on github.com/BurntSushi/toml.
package tomlfile
