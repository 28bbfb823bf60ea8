package org.remora.sim.diagram;

import java.io.Writer;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/** Writes the elements of an SVG picture and escapes all text. */
final class SvgWriter {
  private final XMLStreamWriter xml;

  SvgWriter(Writer out) throws XMLStreamException {
    // Always the JDK's own implementation, so that the picture does not depend on the class
    // path.
    xml = XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(out);
  }

  /** Begins the picture. */
  void begin(long width, long height) throws XMLStreamException {
    begin("svg", "xmlns", "http://www.w3.org/2000/svg");
    attributes("width", width, "height", height, "viewBox", "0 0 " + width + " " + height);
  }

  /** Begins an element. Attributes are given as names, each followed by its value. */
  void begin(String name, Object... attributes) throws XMLStreamException {
    xml.writeStartElement(name);
    attributes(attributes);
  }

  /** Writes an element without content. */
  void empty(String name, Object... attributes) throws XMLStreamException {
    xml.writeEmptyElement(name);
    attributes(attributes);
  }

  /** Writes a path. Here and below, {@code style} lists the CSS classes. */
  void path(String style, String data) throws XMLStreamException {
    empty("path", "class", style, "d", data);
  }

  void circle(String style, double x, double y, double radius) throws XMLStreamException {
    empty("circle", "class", style, "cx", x, "cy", y, "r", radius);
  }

  void rect(String style, double x, double y, double width, double height)
      throws XMLStreamException {
    empty("rect", "class", style, "x", x, "y", y, "width", width, "height", height);
  }

  void label(String style, double x, double y, String text) throws XMLStreamException {
    text("text", text, "class", style, "x", x, "y", y);
  }

  /** Writes an element with text for content. */
  void text(String name, String text, Object... attributes) throws XMLStreamException {
    begin(name, attributes);
    chars(text);
    end();
  }

  /** Writes text inside the element begun last. */
  void chars(String text) throws XMLStreamException {
    xml.writeCharacters(clean(text));
  }

  /** Ends the element begun last, on a line of its own. */
  void end() throws XMLStreamException {
    xml.writeEndElement();
    xml.writeCharacters("\n");
  }

  /** Ends the picture. */
  void close() throws XMLStreamException {
    end();
    xml.close();
  }

  /** Adds attributes to the element that has just been begun or written without content. */
  void attributes(Object... attributes) throws XMLStreamException {
    for (int i = 0; i < attributes.length; i += 2) {
      xml.writeAttribute(attributes[i].toString(), written(attributes[i + 1]));
    }
  }

  private static String written(Object value) {
    return value instanceof Double number ? number(number) : clean(value.toString());
  }

  /** Formats a number with at most one decimal; more would not be visible. */
  static String number(double value) {
    long tenths = Math.round(value * 10);
    return tenths % 10 == 0 ? Long.toString(tenths / 10) : Double.toString(tenths / 10.0);
  }

  /** Replaces every character that XML forbids. */
  private static String clean(String text) {
    StringBuilder clean = new StringBuilder(text.length());
    text.codePoints().forEach(c -> clean.appendCodePoint(isXml(c) ? c : 0xFFFD));
    return clean.toString();
  }

  private static boolean isXml(int c) {
    return c == '\t'
        || c == '\n'
        || (c >= ' ' && c < Character.MIN_SURROGATE)
        || (c > Character.MAX_SURROGATE && c < 0xFFFE)
        || c > 0xFFFF;
  }
}
