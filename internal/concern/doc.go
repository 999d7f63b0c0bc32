// Package concern is the one form in which a vault, a node and a gateway say what needs a person, and the one
// way in which a route is told of it. It does not know how a concern is found or shown. Nodes link it, so it
// stands only on notify and on helpers for files and text.
package concern
