// The Lettuce application.
import io.lettuce.core.*;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.protocol.*;
import io.lettuce.core.pubsub.*;
import io.lettuce.core.resource.*;
import io.netty.buffer.*;
import io.netty.channel.*;
import io.netty.util.*;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

public class LettuceApp {
    static void report(String kind, String workload, Object value) {
        System.out.println(System.currentTimeMillis() + " " + kind + " " + workload + " " + value);
    }

    static void repeat(String workload, long pauseMillis, IntFunction<Object> step) {
        new Thread(() -> {
            for (int number = 1;; number++) {
                try {
                    Object value = step.apply(number);
                    if (value != null)
                        report("ok", workload, value);
                } catch (RuntimeException error) {
                    report("error", workload, error);
                    LockSupport.parkNanos(50_000_000);
                }
                LockSupport.parkNanos(pauseMillis * 1_000_000);
            }
        }).start();
    }

    public static void main(String[] arguments) {
        // SETTINGS

        // Threads share one connection, as Lettuce recommends. Transactions and blocking commands need their own.
        RedisCommands<String, String> shared = client.connect().sync();
        RedisCommands<String, String> transactions = client.connect().sync();
        RedisCommands<String, String> consumer = client.connect().sync();
        StatefulRedisPubSubConnection<String, String> subscriber = client.connectPubSub();
        subscriber.addListener(new RedisPubSubAdapter<String, String>() {
            @Override
            public void message(String channel, String message) {
                report("ok", "subscribe", message);
            }
        });
        subscriber.sync().subscribe("lettuce:channel");

        repeat("counter", 40, number -> shared.incr("lettuce:counter"));
        repeat("multi", 330, number -> {
            transactions.multi();
            transactions.incr("lettuce:multi");
            transactions.incr("lettuce:multi-twin");
            return transactions.exec().get(0);
        });
        repeat("lua", 190,
            number -> shared.eval("return redis.call('INCR', KEYS[1])", ScriptOutputType.INTEGER, "lettuce:lua"));
        repeat("push", 210, number -> {
            shared.rpush("lettuce:queue", Integer.toString(number));
            return number;
        });
        repeat("consume", 0, number -> {
            KeyValue<String, String> item = consumer.blpop(10, "lettuce:queue");
            return item == null ? null : item.getValue();
        });
        repeat("publish", 100, number -> {
            shared.publish("lettuce:channel", Integer.toString(number));
            return number;
        });
    }
}
