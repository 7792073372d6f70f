// Package status shows one line on a terminal that says what a command is doing.
//
// Code that has a console and regular events, such as a sweep, calls [Draw] and [Erase]. A build
// has neither: it starts deep inside a library, and the go command is silent for minutes. It calls
// [Begin], and a timer redraws the line. A process has one terminal, so that line is global. It
// stays off until a command calls [Enable], so libraries and tests print nothing.
package status
