// Increments a counter with grpc-java. Usage: Client HOST:PORT,... NAME COUNT
import com.google.gson.Gson;
import com.google.gson.reflect.TypeToken;
import counter.CountersGrpc;
import counter.Name;
import io.grpc.*;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

public class Client {
  static final Metadata.Key<String> KEY = Metadata.Key.of("idempotency-key", Metadata.ASCII_STRING_MARSHALLER);

  public static void main(String[] args) throws IOException {
    if (args.length != 3) throw new IllegalArgumentException("usage: Client HOST:PORT,... NAME COUNT");
    NameResolverRegistry.getDefaultRegistry().register(new Members());
    var config = Files.readString(Path.of("../service_config.json"));
    var channel = Grpc.newChannelBuilder("members:///" + args[0], InsecureChannelCredentials.create())
        .defaultServiceConfig(new Gson().fromJson(config, new TypeToken<Map<String, ?>>() {}))
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(5, TimeUnit.SECONDS)
        .build();

    for (int i = 0; i < Integer.parseInt(args[2]); i++) {
      // gRPC sends the same key with every retry of this call.
      var metadata = new Metadata();
      metadata.put(KEY, UUID.randomUUID().toString());
      var counters = CountersGrpc.newBlockingStub(channel).withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));
      System.out.println(counters.increment(Name.newBuilder().setName(args[1]).build()).getValue());
    }
    channel.shutdown();
  }

  // grpc-java has no resolver for a list of endpoints. If one DNS name lists all members, use dns:///NAME:PORT instead.
  static class Members extends NameResolverProvider {
    @Override protected boolean isAvailable() { return true; }
    @Override protected int priority() { return 0; }
    @Override public String getDefaultScheme() { return "members"; }
    @Override public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      var addresses = Arrays.stream(target.getPath().substring(1).split(","))
          .map(endpoint -> URI.create("//" + endpoint))
          .map(uri -> new EquivalentAddressGroup(new InetSocketAddress(uri.getHost(), uri.getPort())))
          .toList();
      return new NameResolver() {
        @Override public String getServiceAuthority() { return "counter"; }
        @Override public void shutdown() {}
        @Override public void start(Listener2 listener) {
          listener.onResult(ResolutionResult.newBuilder().setAddressesOrError(StatusOr.fromValue(addresses)).build());
        }
      };
    }
  }
}
