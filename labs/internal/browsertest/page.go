package browsertest

import (
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Open loads a URL and waits for its load event. It clears [Browser.Logged] and [Browser.Requests].
func (b *Browser) Open(address string) {
	b.t.Helper()
	b.Eval("0", nil) // reads the remaining events of the last page
	b.loaded, b.errors, b.warnings, b.requests = false, nil, nil, nil
	var result struct{ LoaderID, ErrorText string }
	if b.Call("Page.navigate", Params{"url": address}, &result); result.ErrorText != "" {
		b.t.Fatalf("opening %s: %s", address, result.ErrorText)
	}
	for !b.loaded && result.LoaderID != "" { // a jump within the page has no loader
		b.receive("the load of " + address)
	}
	b.requests = slices.DeleteFunc(b.requests, func(request string) bool { return request == address })
}

// OpenFile opens the file at an absolute path.
func (b *Browser) OpenFile(path string) {
	b.t.Helper()
	b.Open((&url.URL{Scheme: "file", Path: filepath.ToSlash(path)}).String())
}

// OpenHTML writes a page to a temporary file and opens it.
func (b *Browser) OpenHTML(page string) {
	b.t.Helper()
	path := filepath.Join(b.t.TempDir(), "page.html")
	if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
		b.t.Fatal(err)
	}
	b.OpenFile(path)
}

// Errors returns the uncaught exceptions, console errors and policy violations since the page was opened.
func (b *Browser) Errors() []string {
	b.t.Helper()
	b.Eval("0", nil)
	return b.errors
}

// Logged returns [Browser.Errors], and the warnings and advice that the browser has logged since the page was opened.
func (b *Browser) Logged() []string {
	b.t.Helper()
	return slices.Concat(b.Errors(), b.warnings)
}

// Requests returns the URLs that the page has requested, other than its own and data URLs.
func (b *Browser) Requests() []string {
	b.t.Helper()
	b.Eval("0", nil)
	return b.requests
}

// Viewport sets the size of the window in CSS pixels. A width below 600 also emulates a phone with a touch screen.
func (b *Browser) Viewport(width, height int) {
	b.t.Helper()
	phone := width < 600
	b.Call("Emulation.setDeviceMetricsOverride", Params{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": phone}, nil)
	b.Call("Emulation.setTouchEmulationEnabled", Params{"enabled": phone, "maxTouchPoints": 2}, nil)
}

// Scripts switches the scripts of pages on or off. [Browser.Eval] works either way.
func (b *Browser) Scripts(on bool) {
	b.t.Helper()
	b.noScript = !on
	b.Call("Emulation.setScriptExecutionDisabled", Params{"value": !on}, nil)
}

// Dark sets whether the user prefers a dark colour scheme.
func (b *Browser) Dark(on bool) {
	b.t.Helper()
	scheme := "light"
	if on {
		scheme = "dark"
	}
	b.Call("Emulation.setEmulatedMedia", Params{"features": []Params{{"name": "prefers-color-scheme", "value": scheme}}}, nil)
}

// Eval evaluates JavaScript and awaits a promise. It decodes the value as JSON into result unless that is nil.
func (b *Browser) Eval(expression string, result any) {
	b.t.Helper()
	var r struct {
		Result           *remoteValue
		ExceptionDetails *exception
	}
	b.Call("Runtime.evaluate", Params{"expression": expression, "returnByValue": true, "awaitPromise": true}, &r)
	if r.ExceptionDetails != nil {
		b.t.Fatalf("%s: %s", expression, r.ExceptionDetails)
	}
	if result != nil && r.Result != nil {
		if err := json.Unmarshal(r.Result.Value, result); err != nil {
			b.t.Fatalf("%s: %v", expression, err)
		}
	}
}

// True reports whether an expression is truthy.
func (b *Browser) True(expression string) (truthy bool) {
	b.t.Helper()
	b.Eval("!!("+expression+")", &truthy)
	return truthy
}

// Until waits until an expression is truthy. An error of the page ends the wait and fails the test.
func (b *Browser) Until(expression string) {
	b.t.Helper()
	for start := time.Now(); !b.True(expression); time.Sleep(10 * time.Millisecond) {
		if len(b.errors) > 0 || time.Since(start) > patience {
			b.t.Fatalf("%s did not become true; errors of the page: %q", expression, b.errors)
		}
	}
}

// Text returns the rendered text of the first element that matches a CSS selector.
func (b *Browser) Text(selector string) (text string) {
	b.t.Helper()
	b.Eval(element(selector)+".innerText", &text)
	return text
}

// OnFirstScreen reports whether the first element that matches a CSS selector has an area, and is wholly in view before
// the page is scrolled.
func (b *Browser) OnFirstScreen(selector string) bool {
	b.t.Helper()
	return b.True(`(r => r?.width > 0 && r.height > 0 && r.left >= 0 && r.right <= innerWidth && r.top + scrollY >= 0 &&
		r.bottom + scrollY <= innerHeight)(` + element(selector) + `?.getBoundingClientRect())`)
}

// element returns the JavaScript for the first element that matches a CSS selector.
func element(selector string) string {
	quoted, _ := json.Marshal(selector) // a string always has a JSON form
	return "document.querySelector(" + string(quoted) + ")"
}
