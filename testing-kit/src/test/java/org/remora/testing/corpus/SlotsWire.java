package org.remora.testing.corpus;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/** The messages of {@link Slots}: JSON without empty fields, with digests and signatures in hex. */
final class SlotsWire {
  private static final ObjectMapper JSON =
      JsonMapper.builderWithJackson2Defaults()
          .changeDefaultPropertyInclusion(_ ->
              JsonInclude.Value.construct(
                  JsonInclude.Include.NON_EMPTY, JsonInclude.Include.NON_EMPTY))
          .build();
  private static final HexFormat HEX = HexFormat.of();
  private static final int TEXT_MAX = 64;

  enum MessageType {
    PRE_PREPARE,
    PREPARE,
    COMMIT,
    VIEW_CHANGE,
    NEW_VIEW,
    COMMITTED
  }

  /** The signed part of a message. The checks of the types limit the depth of nesting. */
  record Payload(
      MessageType type,
      int view,
      int seq,
      String digest,
      String request,
      List<Certificate> certificates,
      List<Envelope> viewChanges,
      List<Envelope> prePrepares) {
    Payload {
      digest = Objects.requireNonNullElse(digest, "");
      request = Objects.requireNonNullElse(request, "");
      certificates = orEmpty(certificates);
      viewChanges = orEmpty(viewChanges);
      prePrepares = orEmpty(prePrepares);
      require(type != null && digest.length() <= TEXT_MAX && request.length() <= TEXT_MAX);
      require(
          type == MessageType.VIEW_CHANGE
              || type == MessageType.COMMITTED
              || certificates.isEmpty());
      require(type == MessageType.NEW_VIEW || (viewChanges.isEmpty() && prePrepares.isEmpty()));
      require(viewChanges.stream().allMatch(each -> each.has(MessageType.VIEW_CHANGE)));
      require(prePrepares.stream().allMatch(each -> each.has(MessageType.PRE_PREPARE)));
    }

    static Payload prePrepare(int view, int seq, String request) {
      return new Payload(
          MessageType.PRE_PREPARE,
          view,
          seq,
          digestOf(request),
          request,
          List.of(),
          List.of(),
          List.of());
    }

    static Payload report(MessageType type, int view, Collection<Certificate> certificates) {
      return new Payload(type, view, 0, "", "", List.copyOf(certificates), List.of(), List.of());
    }

    static Payload newView(int view, List<Envelope> viewChanges, List<Envelope> prePrepares) {
      return new Payload(
          MessageType.NEW_VIEW, view, 0, "", "", List.of(), viewChanges, prePrepares);
    }

    /** A vote for this pre-prepare. */
    Payload vote(MessageType phase) {
      return new Payload(phase, view, seq, digest, "", List.of(), List.of(), List.of());
    }

    Envelope signedBy(ProcessContext process) {
      Value signature = process.signer().sign(json(this));
      return new Envelope(this, process.self(), HEX.formatHex(signature.toBytes()));
    }
  }

  /** A message. The signature covers the JSON of the payload. */
  record Envelope(Payload payload, int replica, String signature) {
    Envelope {
      require(payload != null && signature != null);
    }

    boolean has(MessageType type) {
      return payload.type == type;
    }

    boolean verify(ProcessContext process) {
      try {
        return replica >= 1
            && replica <= process.processes()
            && process.signer().verify(replica, json(payload), Value.of(HEX.parseHex(signature)));
      } catch (IllegalArgumentException notHex) {
        return false;
      }
    }
  }

  /** A pre-prepare with the prepares or the commits for it. */
  record Certificate(Envelope prePrepare, List<Envelope> votes) {
    Certificate {
      votes = orEmpty(votes);
      require(prePrepare != null && prePrepare.has(MessageType.PRE_PREPARE));
      require(
          votes.stream()
              .allMatch(each -> each.has(MessageType.PREPARE) || each.has(MessageType.COMMIT)));
    }

    Payload proposal() {
      return prePrepare.payload;
    }
  }

  private SlotsWire() {}

  static Value encode(Envelope message) {
    return json(message);
  }

  static Optional<Envelope> decode(Value bytes) {
    try {
      return Optional.ofNullable(JSON.readValue(bytes.toBytes(), Envelope.class));
    } catch (JacksonException garbage) {
      return Optional.empty();
    }
  }

  static String text(Value bytes) {
    return decode(bytes)
        .map(Envelope::payload)
        .map(m -> m.type + " " + m.view + "." + m.seq + " " + m.request)
        .orElse("garbage");
  }

  static String digestOf(String request) {
    try {
      return HEX.formatHex(
          MessageDigest.getInstance("SHA-256").digest(Value.of(request).toBytes()));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Value json(Record record) {
    return Value.of(JSON.writeValueAsBytes(record));
  }

  private static <T> List<T> orEmpty(@Nullable List<T> list) {
    return list == null ? List.of() : List.copyOf(list);
  }

  private static void require(boolean wellFormed) {
    if (!wellFormed) {
      throw new IllegalArgumentException("the message is malformed");
    }
  }
}
