package org.remora.memory.remote;

import org.remora.memory.Signer;
import org.remora.memory.Value;

/**
 * Counts the signatures and verifications of a signer.
 *
 * @param signer the signer that does the work
 * @param costs the counter to update
 * @param loop the only event loop that may use this signer
 */
public record CountingSigner(Signer signer, CostCounter costs, EventLoop loop) implements Signer {
  @Override
  public Value sign(Value message) {
    loop.check();
    costs.signature();
    return signer.sign(message);
  }

  @Override
  public boolean verify(int process, Value message, Value signature) {
    loop.check();
    costs.verification();
    return signer.verify(process, message, signature);
  }

  @Override
  public Value group() {
    return signer.group();
  }

  @Override
  public Value key() {
    return signer.key();
  }

  @Override
  public Value key(int process) {
    return signer.key(process);
  }

  @Override
  public boolean verifyWith(Value key, Value message, Value signature) {
    loop.check();
    costs.verification();
    return signer.verifyWith(key, message, signature);
  }
}
