package browsertest

// A Point is a position in the viewport, in CSS pixels.
type Point struct{ X, Y float64 }

// Centre scrolls the first element that matches a CSS selector into view, and returns its centre. It first waits for
// the next frame, because a page may defer a change of its layout until then.
func (b *Browser) Centre(selector string) (p Point) {
	b.t.Helper()
	if !b.noScript { // without scripts, the browser never calls back
		b.Eval("new Promise(requestAnimationFrame)", nil)
	}
	b.Eval(`(e => {
		e.scrollIntoView({block: "nearest", behavior: "instant"});
		const r = e.getClientRects()[0];
		return {x: r.x + r.width / 2, y: r.y + r.height / 2};
	})(`+element(selector)+")", &p)
	return p
}

// Click clicks the centre of the first element that matches a CSS selector.
func (b *Browser) Click(selector string) {
	b.t.Helper()
	b.ClickAt(b.Centre(selector))
}

// ClickAt presses and releases the left mouse button.
func (b *Browser) ClickAt(p Point) {
	b.t.Helper()
	b.mouse("mousePressed", p)
	b.mouse("mouseReleased", p)
}

// Hover moves the mouse without a button.
func (b *Browser) Hover(p Point) {
	b.t.Helper()
	b.Call("Input.dispatchMouseEvent", Params{"type": "mouseMoved", "x": p.X, "y": p.Y}, nil)
}

// Drag moves the mouse while the left button is down.
func (b *Browser) Drag(from, to Point) {
	b.t.Helper()
	b.mouse("mousePressed", from)
	b.mouse("mouseMoved", to)
	b.mouse("mouseReleased", to)
}

func (b *Browser) mouse(event string, p Point) {
	b.t.Helper()
	b.Call("Input.dispatchMouseEvent", Params{"type": event, "x": p.X, "y": p.Y, "button": "left", "clickCount": 1}, nil)
}

// Wheel turns the mouse wheel by dx and dy pixels.
func (b *Browser) Wheel(p Point, dx, dy float64) {
	b.t.Helper()
	b.Call("Input.dispatchMouseEvent", Params{"type": "mouseWheel", "x": p.X, "y": p.Y, "deltaX": dx, "deltaY": dy}, nil)
}

// Pinch puts two fingers to the left and right of p, and changes their distance. It needs the viewport of a phone.
func (b *Browser) Pinch(p Point, from, to float64) {
	b.t.Helper()
	touch := func(event string, distance float64) {
		fingers := []Params{{"id": 0, "x": p.X - distance/2, "y": p.Y}, {"id": 1, "x": p.X + distance/2, "y": p.Y}}
		b.Call("Input.dispatchTouchEvent", Params{"type": event, "touchPoints": fingers}, nil)
	}
	touch("touchStart", from)
	touch("touchMove", (from+to)/2)
	touch("touchMove", to)
	b.Call("Input.dispatchTouchEvent", Params{"type": "touchEnd", "touchPoints": []Params{}}, nil)
}

// keyCodes has the codes that the browser needs for the default actions of keys.
var keyCodes = map[string]int{
	"Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "PageUp": 33, "PageDown": 34, "End": 35, "Home": 36,
	"ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40,
}

// Press presses and releases keys in turn. A key is named as in KeyboardEvent.key: "a", "+", "Enter", "ArrowLeft".
func (b *Browser) Press(keys ...string) {
	b.t.Helper()
	for _, key := range keys {
		text := ""
		if key == "Enter" {
			text = "\r"
		} else if len([]rune(key)) == 1 {
			text = key
		}
		b.Call("Input.dispatchKeyEvent", Params{"type": "keyDown", "key": key, "text": text, "windowsVirtualKeyCode": keyCodes[key]}, nil)
		b.Call("Input.dispatchKeyEvent", Params{"type": "keyUp", "key": key, "windowsVirtualKeyCode": keyCodes[key]}, nil)
	}
}

// Type enters text into the element that has the focus.
func (b *Browser) Type(text string) {
	b.t.Helper()
	b.Call("Input.insertText", Params{"text": text}, nil)
}
