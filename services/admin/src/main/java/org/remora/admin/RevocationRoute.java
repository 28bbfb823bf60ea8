package org.remora.admin;

import org.remora.group.GroupException;
import org.remora.group.config.Revocations;
import org.remora.group.spi.Supervision;
import org.remora.socket.ClientIdentity;

/** {@code POST /revoke/NAME/ID}, with the signature in a header. */
final class RevocationRoute {
  static final String PATH = "/revoke/";

  private RevocationRoute() {}

  static Route of(Supervision member) {
    return Route.of(
            "POST",
            PATH + "*",
            request -> {
              String[] words = (request.rest() + "/").split("/", -1);
              String signature = request.header(RestoreRoute.SIGNATURE).orElse("-");
              try {
                return member
                    .revoke(new Revocations.Entry(words[1], words[0], signature))
                    .thenApply(stored -> Response.text(200, words[0] + " is revoked"));
              } catch (GroupException refused) {
                throw new HttpException(403, String.valueOf(refused.getMessage()));
              } catch (IllegalArgumentException malformed) {
                throw new HttpException(400, String.valueOf(malformed.getMessage()));
              }
            })
        .needs(ClientIdentity.Role.ADMINISTRATOR);
  }
}
