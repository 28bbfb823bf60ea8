package org.remora.ordering.msp;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PKIXNameConstraintValidator;
import org.jspecify.annotations.Nullable;

/**
 * The root and intermediate authorities of an MSP, for identities or for TLS, with the serial
 * numbers that each has revoked. Immutable.
 *
 * <p>A chain is checked at the time one second after its first certificate begins, as in Fabric. So
 * expired certificates have chains, and no verdict depends on a clock.
 */
final class Authorities {
  /** The most signatures checked in the search for a chain. Peers have the same limit. */
  private static final int CHECKS_MAX = 100;

  private final Set<ByteString> roots = new HashSet<>();
  private final Map<ByteString, Certificate> all = new LinkedHashMap<>();
  private final Map<ByteString, Set<BigInteger>> revoked = new HashMap<>();

  /** The authorities that stand above another one. */
  private final Set<ByteString> inner = new HashSet<>();

  Authorities(List<ByteString> roots, List<ByteString> intermediates, List<RevocationList> lists)
      throws MspException {
    for (ByteString pem : roots) {
      this.roots.add(add(pem, lists).der);
    }
    for (ByteString pem : intermediates) {
      add(pem, lists);
    }
    for (Certificate authority : all.values()) {
      List<Certificate> chain = chain(authority);
      if (isRevoked(chain)) {
        throw new MspException("the authority " + authority + " is revoked");
      }
      chain.stream().skip(1).forEach(above -> inner.add(above.der));
    }
  }

  private Certificate add(ByteString pem, List<RevocationList> lists) throws MspException {
    Certificate authority = Certificate.parse(pem);
    if (!authority.isAuthority) {
      throw new MspException("the certificate " + authority + " is not that of an authority");
    } else if (authority.keyId.isEmpty()) {
      throw new MspException("the authority " + authority + " has no subject key identifier");
    }
    Set<BigInteger> serials = new HashSet<>();
    for (RevocationList list : lists) {
      if (list.keyId.equals(authority.keyId)) {
        // Fabric ignores such a list. But peers know more signature algorithms, and if they
        // accepted a list that is ignored here, they would refuse signers that count here.
        if (!list.isSignedBy(authority)) {
          throw new MspException("a revocation list lacks a valid signature of " + authority);
        }
        serials.addAll(list.serials);
      }
    }
    all.put(authority.der, authority);
    revoked.put(authority.der, serials);
    return authority;
  }

  Collection<Certificate> all() {
    return all.values();
  }

  /** Why peers might not find exactly the chain that {@link #chain} finds; null if they do. */
  @Nullable String flaw(Certificate first) throws MspException {
    if (roots.contains(first.der)) {
      return Flaws.ofChain(List.of(first));
    }
    Search search = new Search(first);
    search.extend();
    // Peers also count the candidates that are on the path, and try a root as an intermediate.
    return search.hasDoubt || search.candidates > CHECKS_MAX / 4
        ? "peers might find several chains for " + first + ", because authorities share a name"
        : Flaws.ofChain(chain(first));
  }

  /** The only chain from the certificate to a root, both included. */
  List<Certificate> chain(Certificate first) throws MspException {
    if (roots.contains(first.der)) {
      return List.of(first);
    }
    Search search = new Search(first);
    search.extend();
    if (search.found.size() != 1) {
      throw new MspException(
          "the certificate "
              + first
              + (search.found.isEmpty()
                  ? " is not trusted: " + search.obstacle
                  : " has several chains to a root, and Fabric demands one"));
    }
    return search.found.get(0);
  }

  boolean isRevoked(List<Certificate> chain) {
    return chain.size() > 1
        && revoked.getOrDefault(chain.get(1).der, Set.of()).contains(chain.get(0).serial);
  }

  boolean hasAuthoritiesBelow(Certificate authority) {
    return inner.contains(authority.der);
  }

  /** The chain of one of these authorities, whichever s its signature has. */
  List<Certificate> chainOfAuthority(ByteString pem) throws MspException {
    Certificate wanted = Certificate.parse(pem);
    for (Certificate authority : all.values()) {
      if (authority.encodedKey.equals(wanted.encodedKey)) {
        List<Certificate> chain = chain(authority);
        if (wanted.normalized(issuer(chain, 0)).equals(normalized(chain, 0))) {
          return chain;
        }
      }
    }
    throw new MspException("the certificate " + wanted + " is not among its authorities");
  }

  /** The form in which Fabric compares the certificate at this place of a chain. */
  static ByteString normalized(List<Certificate> chain, int index) {
    return chain.get(index).normalized(issuer(chain, index));
  }

  private static Certificate issuer(List<Certificate> chain, int index) {
    return chain.get(Math.min(index + 1, chain.size() - 1));
  }

  /** A depth-first search for all chains of a certificate. */
  private final class Search {
    final List<List<Certificate>> found = new ArrayList<>();
    String obstacle = "its issuer is none of the MSP's authorities";

    /** Whether peers might follow an authority that this search has left out. */
    boolean hasDoubt;

    int candidates;

    private final List<Certificate> path = new ArrayList<>();
    private final Instant at;
    private int checks;

    Search(Certificate first) {
      path.add(first);
      at = first.notBefore.plusSeconds(1);
    }

    void extend() throws MspException {
      Certificate last = path.get(path.size() - 1);
      for (Certificate next : all.values()) {
        if (!next.subject.equals(last.issuer)) {
          continue;
        }
        candidates++;
        if (isOnPath(next)) {
          // Peers follow it if it has other alternative names.
          hasDoubt |= !path.contains(next) && !next.der.equals(path.get(0).der);
          continue;
        }
        if (++checks > CHECKS_MAX) {
          throw new MspException("too many authorities have the name of " + next);
        }
        String problem = problem(last, next);
        if (problem != null) {
          obstacle = problem;
          // Peers read an empty key usage and name constraints more leniently.
          boolean mayPass = !next.maySignCertificates || next.nameConstraints != null;
          hasDoubt |= mayPass && isValid(next) && last.isSignedBy(next);
          continue;
        }
        path.add(next);
        if (roots.contains(next.der)) {
          found.add(List.copyOf(path));
        } else {
          extend();
        }
        path.remove(path.size() - 1);
      }
    }

    private boolean isValid(Certificate next) {
      return !at.isBefore(next.notBefore) && !at.isAfter(next.notAfter);
    }

    private boolean isOnPath(Certificate next) {
      return path.stream()
          .anyMatch(c -> c.subject.equals(next.subject) && c.encodedKey.equals(next.encodedKey));
    }

    private @Nullable String problem(Certificate last, Certificate next) {
      if (!last.isSignedBy(next)) {
        return "it lacks a valid signature of the MSP's authority "
            + next
            + " (by Ed25519, or by ECDSA or RSA PKCS#1 with SHA-2)";
      } else if (!next.maySignCertificates) {
        return "the key usage of " + next + " does not allow it to sign certificates";
      } else if (!isValid(next)) {
        return "it begins at a time when " + next + " is not valid";
      } else if (path.size() - 1 > next.pathLength) {
        return "its chain is longer than " + next + " allows";
      } else if (next.nameConstraints != null && !namesFit(next.nameConstraints)) {
        return "it has a name that " + next + " does not allow";
      }
      return null;
    }

    private boolean namesFit(NameConstraints constraints) {
      try {
        PKIXNameConstraintValidator validator = new PKIXNameConstraintValidator();
        if (constraints.getPermittedSubtrees() != null) {
          validator.intersectPermittedSubtree(constraints.getPermittedSubtrees());
        }
        if (constraints.getExcludedSubtrees() != null) {
          for (GeneralSubtree excluded : constraints.getExcludedSubtrees()) {
            validator.addExcludedSubtree(excluded);
          }
        }
        for (Certificate below : path) {
          for (GeneralName name : below.alternativeNames) {
            validator.checkPermitted(name);
            validator.checkExcluded(name);
          }
        }
        return !path.get(0).hasUncheckedHost;
      } catch (NameConstraintValidatorException | RuntimeException violatedOrMalformed) {
        return false;
      }
    }
  }
}
