// Package paper makes what people print: the recovery kit as a page, a card for each
// guardian, and a guardian's share. A page is one HTML file without scripts that fetches
// nothing, and all its sentences come from one file in languages/. The package decides
// nothing about a vault; it stands on the texts of local and guardian.
package paper
