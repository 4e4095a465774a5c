// The ioredis application.
// SETTINGS

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const report = (kind, workload, value) => console.log(`${Date.now()} ${kind} ${workload} ${value}`);

async function repeat(workload, pause, step) {
  for (let number = 1; ; number++) {
    try {
      const value = await step(number);
      if (value !== undefined) report("ok", workload, value);
    } catch (error) {
      report("error", workload, error.message);
      await sleep(50);
    }
    await sleep(pause);
  }
}

const consumer = redis.duplicate();
const subscriber = redis.duplicate();
redis.defineCommand("increment", { numberOfKeys: 1, lua: "return redis.call('INCR', KEYS[1])" });

repeat("counter", 40, () => redis.incr("ioredis:counter"));
repeat("multi", 330, async () => (await redis.multi().incr("ioredis:multi").incr("ioredis:multi-twin").exec())[0][1]);
repeat("lua", 190, () => redis.increment("ioredis:lua"));
repeat("push", 210, (number) => redis.rpush("ioredis:queue", number).then(() => number));
repeat("consume", 0, async () => (await consumer.blpop("ioredis:queue", 10))?.[1]);
repeat("publish", 100, (number) => redis.publish("ioredis:channel", number).then(() => number));
subscriber.on("message", (_, message) => report("ok", "subscribe", message));
await subscriber.subscribe("ioredis:channel");
