#include "client_config/settings_text.h"

#include <fmt/format.h>

namespace redisctl::clients {

namespace {

constexpr std::string_view kJavaVariable = "System.getenv(\"{}\")";

std::string jedis_config(std::string_view name, const Password& password, const std::string& user, bool tls,
                         std::optional<int> database) {
    std::string out = fmt::format("JedisClientConfig {} = DefaultJedisClientConfig.builder()\n", name);
    if (!user.empty()) out += fmt::format("    .user({})\n", literal(user));
    if (password.used) out += fmt::format("    .password({})\n", value_of(password, kJavaVariable));
    if (database) out += fmt::format("    .database({})\n", *database);
    // The trust store is the JVM's: javax.net.ssl.trustStore.
    if (tls) out += "    .ssl(true)\n";
    return out + "    .build();\n";
}

// The address of one of the replicas: `pattern` with a host and a port as Java has them, and the lines before it.
std::string any_replica(const Access& access, std::string_view pattern, std::string& before) {
    if (access.replicas.size() == 1) return address_list(access.replicas, pattern);
    before = fmt::format(
        "List<InetSocketAddress> replicas = List.of({});\n"
        "InetSocketAddress replica = replicas.get(ThreadLocalRandom.current().nextInt(replicas.size()));\n",
        address_list(access.replicas, "InetSocketAddress.createUnresolved({}, {})"));
    return fmt::format(fmt::runtime(pattern), "replica.getHostString()", "replica.getPort()");
}

// `place`: a builder that names the server or the Sentinels.
std::string lettuce_uri(const Access& access, const std::string& place) {
    std::string out = "RedisURI uri = " + place;
    if (access.password.used && !access.user.empty())
        out += fmt::format("    .withAuthentication({}, {})\n", literal(access.user),
                           value_of(access.password, kJavaVariable));
    else if (access.password.used)
        out += fmt::format("    .withPassword({}.toCharArray())\n", value_of(access.password, kJavaVariable));
    if (access.tls) out += "    .withSsl(true)\n    .withVerifyPeer(true)\n";
    return out + fmt::format("    .withDatabase({})\n    .build();\n", access.database);
}

constexpr const char* kLettuceClient = "RedisClient client = RedisClient.create(uri);\n";

// Lettuce has no retry option and never leaves an open connection, but it resends unanswered commands after a
// reconnect. NOREPLICAS is not included: it can last, and the reconnects would then disrupt reads too.
// Only the start of each read is examined, so that stored values are not taken for errors. An error that follows
// another reply in the same read therefore still reaches the application.
constexpr const char* kLettuceReconnectingClient =
    R"(// Turn the error replies of a former master into a reconnect. Channel, ByteBuf and CharsetUtil are Netty's.
NettyCustomizer leaveFormerMaster = new NettyCustomizer() {
    public void afterChannelInitialized(Channel channel) {
        String decoder = channel.pipeline().context(CommandHandler.class).name();
        channel.pipeline().addBefore(decoder, null, new SimpleChannelInboundHandler<ByteBuf>() {
            boolean closing; // after one dropped reply, later ones would answer the wrong commands

            protected void channelRead0(ChannelHandlerContext context, ByteBuf reply) {
                int length = Math.min(reply.readableBytes(), 16);
                String start = reply.toString(reply.readerIndex(), length, CharsetUtil.US_ASCII);
                closing |= start.startsWith("-READONLY You") || start.equals("-UNBLOCKED force");
                if (closing) context.close();
                else context.fireChannelRead(reply.retain());
            }

            // Lettuce fails the oldest command after a reset, but resends it after a close.
            public void exceptionCaught(ChannelHandlerContext context, Throwable error) {
                if (String.valueOf(error.getMessage()).contains("Connection reset")) context.close();
                else context.fireExceptionCaught(error);
            }
        });
    }
};
ClientResources resources = ClientResources.builder()
    .nettyCustomizer(leaveFormerMaster)
    .reconnectDelay(Delay.exponential(Duration.ZERO, Duration.ofSeconds(1), 2, TimeUnit.MILLISECONDS))
    .build();
// After a reconnect Lettuce resends unanswered commands: an INCR can count twice, and the rest of an
// interrupted MULTI runs outside the transaction although EXEC fails. A Lua script stays atomic.
RedisClient client = RedisClient.create(resources, uri);
)";

// Only a URI of its own can give a Sentinel a user.
std::string lettuce_sentinels_with_user(const Access& access) {
    std::string out = fmt::format("RedisURI.builder()\n    .withSentinelMasterId({})\n", literal(access.master_name));
    for (const net::HostPort& address : access.sentinels)
        out += fmt::format(
            "    .withSentinel(RedisURI.Builder.redis({}, {})\n        .withAuthentication({}, {}).build())\n",
            literal(address.host), address.port, literal(access.sentinel_user),
            value_of(access.sentinel_password, kJavaVariable));
    return out;
}

std::string lettuce_sentinels(const Access& access) {
    if (!access.sentinel_user.empty()) return lettuce_sentinels_with_user(access);
    const std::string password =
        access.sentinel_password.used ? ", " + value_of(access.sentinel_password, kJavaVariable) : std::string();
    std::string out;
    for (const net::HostPort& address : access.sentinels) {
        const std::string host = literal(address.host);
        out += out.empty() ? fmt::format("    .sentinel({}, {}, {}{})\n", host, address.port,
                                         literal(access.master_name), password)
                           : fmt::format("    .withSentinel({}, {}{})\n", host, address.port, password);
    }
    return "RedisURI.Builder\n" + out;
}

}  // namespace

std::string lettuce_text(const Access& access) {
    return lettuce_uri(access, access.way == Way::sentinel
                                   ? lettuce_sentinels(access)
                                   : fmt::format("RedisURI.Builder\n    .redis({}, {})\n", literal(access.writes.host),
                                                 access.writes.port)) +
           (follows_master(access) ? kLettuceReconnectingClient : kLettuceClient);
}

std::string lettuce_reads(const Access& access) {
    if (access.way == Way::sentinel)
        return lettuce_uri(access, lettuce_sentinels(access)) + kLettuceClient +
               "StatefulRedisMasterReplicaConnection<String, String> reads =\n"
               "    MasterReplica.connect(client, StringCodec.UTF8, uri);\n"
               "reads.setReadFrom(ReadFrom.REPLICA_PREFERRED);\n";
    std::string before;
    const std::string place = any_replica(access, "RedisURI.Builder\n    .redis({}, {})\n", before);
    return before + lettuce_uri(access, place) + kLettuceClient;
}

std::string jedis_text(const Access& access) {
    std::string out = jedis_config("config", access.password, access.user, access.tls, access.database);
    if (access.way != Way::sentinel)
        return out + fmt::format(
                         "UnifiedJedis jedis = RedisClient.builder()\n    .hostAndPort(new HostAndPort({}, {}))\n"
                         "    .clientConfig(config)\n    .build();\n",
                         literal(access.writes.host), access.writes.port);
    out += jedis_config("sentinelConfig", access.sentinel_password, access.sentinel_user, access.sentinel_tls,
                        std::nullopt);
    return out + fmt::format(
                     "UnifiedJedis jedis = RedisSentinelClient.builder()\n    .masterName({})\n"
                     "    .sentinels(Set.of({}))\n    .sentinelClientConfig(sentinelConfig)\n"
                     "    .clientConfig(config)\n    .build();\n",
                     literal(access.master_name), address_list(access.sentinels, "new HostAndPort({}, {})"));
}

std::string jedis_reads(const Access& access) {
    std::string before;
    const std::string place = any_replica(access, "new HostAndPort({}, {})", before);
    return jedis_config("config", access.password, access.user, access.tls, access.database) + before +
           fmt::format(
               "UnifiedJedis reads = RedisClient.builder()\n    .hostAndPort({})\n"
               "    .clientConfig(config)\n    .build();\n",
               place);
}

}  // namespace redisctl::clients
