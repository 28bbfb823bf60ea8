package org.remora.apps.plan;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OutputFile;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code remora plan deploy}: writes the files that {@code remora node} needs beside a plan. */
@Command(
    name = "deploy",
    description = {
      "Writes the addresses of a plan's nodes and a secret key, for 'remora node'.",
      "For plan.json the files are plan.addresses.csv and plan.key. Copy all three to every node."
          + " The addresses may be edited. An existing key is kept."
    },
    footer = {
      "",
      "Examples:",
      "  All nodes on this machine:",
      "    remora plan deploy plan.json",
      "  Each node on the host of its name, or behind the RDMA card of its number:",
      "    remora plan deploy plan.json --listen 'tcp:{name}.example.org:7400'",
      "    remora plan deploy plan.json --listen 'rdma:10.0.0.{number}:7400'",
    })
final class PlanDeployCommand extends PlanTask {
  @Spec private CommandSpec spec;

  @Parameters(paramLabel = "FILE", description = "The plan, or another graph file.")
  private Path file = Path.of("plan.json");

  @Option(
      names = "--listen",
      paramLabel = "PATTERN",
      description =
          "tcp:HOST:PORT, rdma:HOST:PORT or unix:DIRECTORY. In HOST, {name} and {number} stand for"
              + " those of the node. Each node takes the next two ports of its host, from PORT on."
              + " The default is "
              + Deployment.LOOPBACK
              + ".")
  private String listen = Deployment.LOOPBACK;

  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  @Override
  int run() {
    Deployment deployment = new Deployment(file);
    SparseCluster cluster;
    try {
      cluster = deployment.write(listen);
    } catch (IOException e) {
      throw new BadInputException("cannot write beside " + file + ": " + OutputFile.reason(e));
    }
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(
          JsonText.object(object -> {
            object.writeNumberProperty("nodes", cluster.nodes());
            object.writeStringProperty("addresses", deployment.addresses().toString());
            object.writeStringProperty("key", deployment.key().toString());
          }));
    } else {
      out.println("addresses  " + deployment.addresses() + " (" + cluster.nodes() + " nodes)");
      out.println("key        " + deployment.key() + " (keep it secret)");
      out.println("start      remora node --plan " + file + " --number N --only memory");
      out.println("           remora node --plan " + file + " --number N --only process");
      out.println(
          "           or the unit remora-node@N. The tolerance of crashes needs these two JVMs");
      out.println("use        remora cluster --plan " + file + " propose VALUE");
    }
    return ExitCode.HOLDS;
  }
}
