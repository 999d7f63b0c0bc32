// Package lookup finds a vault and its verified charters from an ID or an owner key, without a profile.
// It reads no lanes. The DHT only suggests which nodes to ask.
package lookup
