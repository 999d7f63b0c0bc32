package paper

import (
	"fmt"
	"image/color"
	"strings"

	"github.com/boombuler/barcode/qr"
)

// quietZone is the white margin that scanners need around a code, in modules.
const quietZone = 4

// code is a QR code as an SVG path, which prints sharply at any size.
type code struct {
	Size int    // in modules, with the quiet zone
	Path string // a horizontal stroke for each run of dark modules
}

// newCode encodes a text. At level M a code survives the loss of 15% of it, as by a fold.
func newCode(text string) (code, error) {
	symbol, err := qr.Encode(text, qr.M, qr.Unicode)
	if err != nil {
		return code{}, fmt.Errorf("make QR code: %w", err)
	}
	n := symbol.Bounds().Dx()
	dark := func(x, y int) bool { return x < n && color.GrayModel.Convert(symbol.At(x, y)) == color.Gray{} }
	var path strings.Builder
	for y := range n {
		fmt.Fprintf(&path, "M%d %d.5", quietZone, y+quietZone)
		for x, pen := 0, 0; x < n; x++ {
			from := x
			for dark(x, y) {
				x++
			}
			if x > from {
				fmt.Fprintf(&path, "m%d 0h%d", from-pen, x-from)
				pen = x
			}
		}
	}
	return code{Size: n + 2*quietZone, Path: path.String()}, nil
}
